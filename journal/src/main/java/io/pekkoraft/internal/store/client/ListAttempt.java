package io.pekkoraft.internal.store.client;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.store.EventRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.Done;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to send a list of requests to the writer of an event group (a Raft group that stores
 * a share of the entities). The writer is the actor that serves requests on the leader's node.
 * {@link WriterClient} creates the attempt, and the {@link EventTransport} reports the outcome of
 * each request to it.
 *
 * <p>Each request has its own outcome, which is passed to its caller immediately, so a write that
 * has to wait does not delay the others. A request whose failure allows a retry is
 * <em>unserved</em>: the attempt does not notify the request's caller, and the client sends the
 * request again unless its deadline has passed. This class is thread-safe.
 */
public final class ListAttempt {
  private final List<StoreRequest<?>> calls;
  private final Duration timeout;
  private final CompletableFuture<StatusReply<Done>> end = new CompletableFuture<>();

  /**
   * The positions of the requests that have an outcome. Only the first outcome of a request counts,
   * because the writer's answer to a request may arrive twice, or may race with the timeout.
   */
  private final BitSet answered = new BitSet();

  /**
   * The positions of the requests whose failure allows a retry. These requests are returned to the
   * {@link WriterClient} instead of being completed.
   */
  private final BitSet unserved = new BitSet();

  private @Nullable Throwable reason;

  ListAttempt(List<StoreRequest<?>> calls, Duration timeout) {
    this.calls = calls;
    this.timeout = timeout;
  }

  public int size() {
    return calls.size();
  }

  public EventRequest<?> request(int position) {
    return calls.get(position).request;
  }

  public Duration timeout() {
    return timeout;
  }

  /**
   * Records the outcome of the request at {@code position}, unless that request already has an
   * outcome. The outcome is passed to the caller, except for a failure that allows a retry.
   */
  public void answer(int position, @Nullable Object result, @Nullable Throwable failure) {
    var call = calls.get(position);
    var repeats = StoreRequest.repeatsAfter(failure);
    boolean isLast;
    synchronized (this) {
      if (answered.get(position)) {
        return;
      }
      answered.set(position);
      isLast = answered.cardinality() == calls.size();
      if (repeats) {
        call.attemptFailed(failure);
        unserved.set(position);
        // Prefer NotLeader to other failures, because it may name the current leader.
        reason = reason instanceof NotLeader ? reason : failure;
      }
    }
    // Complete the attempt before the caller's callback runs, so that the attempt ends even if the
    // callback throws.
    if (isLast) {
      end.complete(reason == null ? StatusReply.ack() : StatusReply.error(reason));
    }
    if (!repeats) {
      call.complete(result, failure);
    }
  }

  /**
   * Records {@code failure} as the outcome of all requests that have no outcome yet. As in {@link
   * #answer}, the requests are sent again if the failure allows a retry and their deadline has not
   * passed. A timeout is converted to {@code OutcomeUnknown}, because the requests may have taken
   * effect.
   */
  public void failRest(Throwable failure) {
    var cause = ExceptionCauses.unwrapped(failure);
    var outcome =
        cause instanceof TimeoutException ? new OutcomeUnknown(cause.getMessage()) : cause;
    for (var position = 0; position < calls.size(); position++) {
      answer(position, null, outcome);
    }
  }

  /**
   * Returns a stage that completes when all requests have an outcome. Its value is an error reply
   * if any request must be sent again.
   */
  CompletionStage<StatusReply<Done>> end() {
    return end;
  }

  boolean hasEnded() {
    return end.isDone();
  }

  /** Returns the requests that must be sent again. */
  synchronized List<StoreRequest<?>> unserved() {
    var rest = new ArrayList<StoreRequest<?>>();
    unserved.stream().forEach(position -> rest.add(calls.get(position)));
    return rest;
  }
}
