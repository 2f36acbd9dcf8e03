package io.pekkoraft.internal.store.client;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.SequenceConflict;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one request that this node makes to the event store, from {@link EventClient#ask} until
 * its result is delivered. It holds the deadline and the caller's callback, and remembers the
 * failures of earlier attempts.
 *
 * <p>This class is not thread-safe, so an instance has one owner at a time. While the request waits
 * to be sent, the owner is normally the {@link WriterClient} of its event group (the Raft group
 * that stores the requested data). The client sends one or more requests at once, and a {@link
 * ListAttempt} represents one attempt to send them. The attempt owns its requests while they are in
 * flight, and returns a request to the client if the request must be retried.
 */
public final class StoreRequest<R> implements WriterClient.Message {
  /**
   * The assumed size of the reply to an {@link EventRequest.Load} request, in bytes. Counting this
   * size toward the bytes in flight limits the number of entities that recover at the same time.
   */
  private static final int ASSUMED_LOAD_BYTES = 64 << 10;

  final EventRequest<R> request;
  final long deadlineNanos;

  /**
   * The number of bytes that this request counts toward the limit on bytes in flight (see {@link
   * CallQueue}).
   */
  final long bytes;

  private final Duration timeout;
  private final BiConsumer<@Nullable R, @Nullable Throwable> callback;

  /**
   * True if any attempt has had an unknown outcome. The flag is never cleared, because after such
   * an attempt a later rejection or timeout must not tell the caller that nothing was stored.
   */
  private boolean mayHaveTakenEffect;

  private @Nullable Throwable lastFailure;

  /**
   * Creates a request whose deadline is {@code timeout} after {@code nowNanos}.
   *
   * @param nowNanos the current time of the client's monotonic clock, in nanoseconds
   */
  public StoreRequest(
      EventRequest<R> request,
      long nowNanos,
      Duration timeout,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    this.request = request;
    this.deadlineNanos = nowNanos + timeout.toNanos();
    this.bytes = bytesOf(request);
    this.timeout = timeout;
    this.callback = callback;
  }

  private static long bytesOf(EventRequest<?> request) {
    return request instanceof EventRequest.Load ? ASSUMED_LOAD_BYTES : request.payloadBytes();
  }

  /**
   * Returns true if a request is retried after this failure. A request is retried even after an
   * unknown outcome, because the group's writer (the actor that serves requests on the leader's
   * node) normally recognizes a write that it has already stored. {@link #mayHideEarlierAttempt}
   * describes the exceptions.
   */
  static boolean repeatsAfter(@Nullable Throwable failure) {
    return failure instanceof NotLeader
        || failure instanceof Overloaded
        || failure instanceof OutcomeUnknown;
  }

  void attemptFailed(Throwable failure) {
    mayHaveTakenEffect |= failure instanceof OutcomeUnknown;
    lastFailure = failure;
  }

  @SuppressWarnings("unchecked") // The result of a request always has the request's result type.
  void complete(@Nullable Object result, @Nullable Throwable failure) {
    if (mayHaveTakenEffect && failure != null && mayHideEarlierAttempt(failure)) {
      callback.accept(
          null,
          new OutcomeUnknown("An earlier attempt may have taken effect. " + failure.getMessage()));
    } else {
      callback.accept((R) result, failure);
    }
  }

  /**
   * Returns true if the group's writer can return this failure even though it has stored an earlier
   * attempt of the same request.
   *
   * <p>Most failures of a write say nothing about earlier attempts. For example, the writer may be
   * unable to read the record that an earlier attempt has stored. If the sending node has been
   * evicted (forced to leave the cluster), the writer does not even look for that record. A write
   * that is too large is an exception, because its earlier attempts had the same size.
   *
   * <p>A {@link SequenceConflict} normally proves that no attempt was stored. However, some
   * requests store nothing that identifies the request, so a retry can conflict with later writes.
   * This method assumes that this applies to {@link EventRequest.Fenced} requests, such as
   * deletions and an operator's replacement of an event, and to {@code Undelete}, which restores a
   * deleted entity. For example, the application deletes a cart, the reply is lost, and the
   * customer saves a new cart. The second attempt of the deletion then fails with a conflict.
   */
  private boolean mayHideEarlierAttempt(Throwable failure) {
    if (failure instanceof SequenceConflict) {
      if (request instanceof EventRequest.Append append) {
        // The writer recognizes a stored append, unless a repair has changed the entity since.
        return append.repairedAt() != EventRequest.Append.UNFENCED;
      }
      return request instanceof EventRequest.Fenced || request instanceof EventRequest.Undelete;
    }
    var isWrite =
        request instanceof EventRequest.IdRequest && !(request instanceof EventRequest.EntityRead);
    var isTooLarge =
        failure instanceof CommandRefused refused
            && refused.reason() == CommandRefused.Reason.TOO_LARGE;
    return isWrite && !isTooLarge;
  }

  /**
   * Fails the request if its deadline has passed, and returns true in that case. The error is
   * {@code OutcomeUnknown} if any attempt may have taken effect.
   */
  boolean failIfExpired(String group, long nowNanos) {
    if (deadlineNanos - nowNanos > 0) {
      return false;
    }
    var message =
        "Group "
            + group
            + " of the event store has not served a request within "
            + SettingsReader.text(timeout)
            // Omit the advice about the quorum after Overloaded, which names its own cause.
            + (lastFailure instanceof Overloaded
                ? "."
                : ". Check that a quorum of its replicas is running.")
            + (lastFailure == null ? "" : " The last error was: " + lastFailure.getMessage());
    callback.accept(
        null,
        mayHaveTakenEffect
            ? new OutcomeUnknown(message)
            : lastFailure instanceof Overloaded
                ? new Overloaded(message)
                : new NotLeader(message, Optional.empty()));
    return true;
  }
}
