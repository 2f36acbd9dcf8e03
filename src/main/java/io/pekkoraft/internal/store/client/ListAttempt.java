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
 * A list of requests on its way to one writer. Each request has its own outcome, which its caller
 * gets at once, so a write that has to wait delays no other. Thread-safe.
 */
public final class ListAttempt {
  private final List<StoreRequest<?>> calls;
  private final Duration timeout;
  private final CompletableFuture<StatusReply<Done>> end = new CompletableFuture<>();

  /** The first outcome counts. Parts of a reply may be repeated, or race with the timeout. */
  private final BitSet answered = new BitSet();

  /** Answered, but not for the caller: these calls go back to the {@link WriterClient}. */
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

  /** Takes the outcome of a request, unless it has one. */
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
        reason = reason instanceof NotLeader ? reason : failure; // It may name the leader.
      }
    }
    if (isLast) { // Before the callback, which may throw.
      end.complete(reason == null ? StatusReply.ack() : StatusReply.error(reason));
    }
    if (!repeats) {
      call.complete(result, failure);
    }
  }

  /** Fails the requests that have no outcome yet. After a timeout, theirs is unknown. */
  public void failRest(Throwable failure) {
    var cause = ExceptionCauses.unwrapped(failure);
    var outcome =
        cause instanceof TimeoutException ? new OutcomeUnknown(cause.getMessage()) : cause;
    for (var position = 0; position < calls.size(); position++) {
      answer(position, null, outcome);
    }
  }

  /** Completes when all requests have an outcome; with an error if some must be sent again. */
  CompletionStage<StatusReply<Done>> end() {
    return end;
  }

  boolean hasEnded() {
    return end.isDone();
  }

  /** The calls that must be sent again. */
  synchronized List<StoreRequest<?>> unserved() {
    var rest = new ArrayList<StoreRequest<?>>();
    unserved.stream().forEach(position -> rest.add(calls.get(position)));
    return rest;
  }
}
