package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A request to the event store that is being processed by a group's writer, together with its
 * callback and the bookkeeping of the {@link JobQueue}. The writer ({@link WriterActor}) executes
 * the requests to one of the store's Raft groups on the leader's node. The writer's code calls such
 * a request a <em>job</em>.
 */
public final class WriterRequest {
  /** An estimate of the memory that a request needs besides its payloads. */
  private static final int OVERHEAD_BYTES = 256;

  final RequestSender sender;

  /**
   * The request to execute. It changes only for a read that waits until a projection has made
   * enough progress: {@link HeldWaits} replaces such a read with a request of the same kind that
   * continues to wait.
   */
  EventRequest<?> request;

  final BiConsumer<@Nullable Object, @Nullable Throwable> callback;
  final long bytes;
  final Workload workload;

  /**
   * Receives the size of a large value before the value is read into memory, and may throw to
   * reject the request. See {@link ReadHandle#reserve}.
   */
  final LongConsumer reservation;

  /**
   * The number of attempts to execute this request that had no effect because their {@link
   * WriterSession} stopped. A session is a period in which this node is the group's only writer.
   * The next session can normally execute the request again.
   */
  int attempts;

  /** True while later requests for the same persistence id must wait for this request. */
  boolean holdsId;

  /**
   * The session that has taken this request from the {@link JobQueue}, or the queue's map of
   * postponed reads (see {@link JobQueue#repeatAfterSweep}). Null if neither has the request.
   */
  @Nullable Object holder;

  /**
   * The next request for the same persistence id, which waits for this request. Null if there is no
   * such request.
   */
  @Nullable WriterRequest next;

  /** The monotonic time of the first call of {@link #remainingHold}. Empty before that call. */
  private OptionalLong heldSinceNanos = OptionalLong.empty();

  /**
   * Creates a request that does not reserve memory for the values that it reads.
   *
   * @param callback is called once, with the result or the failure, and must not block. After
   *     {@code OutcomeUnknown}, the request may have taken effect. After any other failure, it has
   *     not, except that a request that needs several writes, such as a deletion of many snapshots
   *     or a large commit of a projection, may be partly or completely done
   */
  public <R> WriterRequest(
      RequestSender sender,
      EventRequest<R> request,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    this(sender, request, bytes -> {}, callback);
  }

  /**
   * Creates a request that reserves memory for large values that it reads.
   *
   * @param reservation receives the size in bytes of a large value before the value is read, and
   *     may throw to reject the request
   */
  // The writer always passes a result of the request's type R to the callback.
  @SuppressWarnings("unchecked")
  public <R> WriterRequest(
      RequestSender sender,
      EventRequest<R> request,
      LongConsumer reservation,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    this.sender = sender;
    this.request = request;
    this.workload = request.workload();
    this.reservation = reservation;
    this.callback = (BiConsumer<Object, Throwable>) callback;
    // Do not count long polls against the JobQueue's memory limit, because idle readers must not
    // fill the queue. The writer holds such a request only for a limited time.
    this.bytes = request.waits() ? 0 : OVERHEAD_BYTES + request.payloadBytes();
  }

  /**
   * Returns how much longer the writer may delay its reply to a read that waits for a projection,
   * or zero if that time has expired. The total delay is limited by {@link
   * EventRequest#holdMillis}, and is counted from the first call.
   */
  Duration remainingHold(long nowNanos) {
    heldSinceNanos = OptionalLong.of(heldSinceNanos.orElse(nowNanos));
    var remaining =
        Duration.ofMillis(request.holdMillis()).minusNanos(nowNanos - heldSinceNanos.getAsLong());
    return remaining.isNegative() ? Duration.ZERO : remaining;
  }

  /**
   * Returns the persistence id of the request. This method may be called only for a request that
   * concerns a single persistence id, as all writes do.
   */
  String persistenceId() {
    return ((EventRequest.IdRequest<?>) request).persistenceId();
  }
}
