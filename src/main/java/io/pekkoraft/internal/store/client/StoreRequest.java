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
 * A request of this node, from {@link EventClient#ask} until its result. It belongs to its {@link
 * WriterClient}, except while it is in a {@link ListAttempt}.
 */
public final class StoreRequest<R> implements WriterClient.Message {
  /** Charged for the reply to a load. This throttles entities that recover at the same time. */
  private static final int ASSUMED_LOAD_BYTES = 64 << 10;

  final EventRequest<R> request;
  final long deadlineNanos;

  /** What the request counts in a window. */
  final long bytes;

  private final Duration timeout;
  private final BiConsumer<@Nullable R, @Nullable Throwable> callback;

  /**
   * Never cleared: after one unknown outcome, no later refusal or timeout may tell the caller that
   * nothing was stored.
   */
  private boolean mayHaveTakenEffect;

  private @Nullable Throwable lastFailure;

  /**
   * @param nowNanos a reading of the client's monotonic clock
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
   * Whether a request is sent again after this failure. An unknown outcome is among them, because
   * the writer recognizes a write that it has stored already.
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

  @SuppressWarnings("unchecked") // The writer gives each request a result of its type.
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
   * Whether the writer can return this failure although it has stored an earlier attempt.
   *
   * <p>The writer refuses an evicted node without looking for its earlier attempts. A deletion or
   * repair stores nothing that identifies its request. Example: a cleanup deletes a cart, the reply
   * is lost, and the customer saves a new cart. The second attempt then has a conflict.
   */
  private boolean mayHideEarlierAttempt(Throwable failure) {
    if (failure instanceof SequenceConflict) {
      return request instanceof EventRequest.Fenced || request instanceof EventRequest.Undelete;
    }
    return failure instanceof CommandRefused refused
        && refused.reason() == CommandRefused.Reason.EVICTED;
  }

  /** Returns whether the deadline has passed. */
  boolean failIfExpired(String group, long nowNanos) {
    if (deadlineNanos - nowNanos > 0) {
      return false;
    }
    var message =
        "Group "
            + group
            + " of the event store has not served a request within "
            + SettingsReader.text(timeout)
            // A writer that rejects a request is running, and its error names the actual cause.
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
