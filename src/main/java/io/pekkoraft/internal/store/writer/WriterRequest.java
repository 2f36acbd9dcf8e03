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

/** A request on its way through the writer, with its callback. The writer calls it a job. */
public final class WriterRequest {
  /** An estimate of the memory that a request needs besides its payloads. */
  private static final int OVERHEAD_BYTES = 256;

  final RequestSender sender;

  /** Only {@link HeldWaits} replaces it, by a request of the same kind. */
  EventRequest<?> request;

  final BiConsumer<@Nullable Object, @Nullable Throwable> callback;
  final long bytes;
  final Workload workload;

  /** See {@link ReadHandle#reserve}. */
  final LongConsumer reservation;

  /** The number of epochs that have ended while they executed the request, without an effect. */
  int attempts;

  /** Whether the later requests of its persistence id wait for it. */
  boolean holdsId;

  /** Who has taken it from the {@link JobQueue}, and must end or return it. Else null. */
  @Nullable Object holder;

  /** The next request of the same persistence id. */
  @Nullable WriterRequest next;

  /** When the writer has first considered holding the request, by its monotonic clock. */
  private OptionalLong heldSinceNanos = OptionalLong.empty();

  /**
   * @param callback called once, with the result or the failure; it must not block. The request may
   *     have taken effect after {@code OutcomeUnknown}, and has not after any other failure
   */
  public <R> WriterRequest(
      RequestSender sender,
      EventRequest<R> request,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    this(sender, request, bytes -> {}, callback);
  }

  /**
   * @param reservation gets the size of each large value before it is read, and may throw to refuse
   */
  @SuppressWarnings("unchecked") // The rules give each request a result of its type.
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
    // Idle readers must not fill the queue. A watch is held for a limited time.
    this.bytes = request.waits() ? 0 : OVERHEAD_BYTES + request.payloadBytes();
  }

  /** How much longer the writer may hold the request, or zero. The first call starts the hold. */
  Duration remainingHold(long nowNanos) {
    heldSinceNanos = OptionalLong.of(heldSinceNanos.orElse(nowNanos));
    var remaining =
        Duration.ofMillis(request.holdMillis()).minusNanos(nowNanos - heldSinceNanos.getAsLong());
    return remaining.isNegative() ? Duration.ZERO : remaining;
  }

  /** Only for a request that concerns one persistence id, as all writes do. */
  String persistenceId() {
    return ((EventRequest.IdRequest<?>) request).persistenceId();
  }
}
