package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.RaftException;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Retries requests to a Raft group that is starting. At that time a request often fails only
 * because the group has not elected a leader yet.
 */
public final class StartupRequest {
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

  private StartupRequest() {}

  /**
   * Sends an idempotent request, and retries it after a short delay whenever it fails with a {@link
   * RaftException}. Any other failure is passed on. Cancelling the returned future stops the
   * retries. The future may never complete if the actor system terminates first.
   */
  public static <R> CompletableFuture<R> untilAnswered(
      ActorSystem<?> system, Supplier<CompletionStage<R>> request) {
    var result = new CompletableFuture<R>();
    attempt(system, request, result);
    return result;
  }

  /**
   * Waits for requests that were started with {@link #untilAnswered}, for as long as they make
   * progress. If no further response arrives within {@code patience}, the remaining requests are
   * cancelled.
   *
   * @return the number of cancelled requests, which is 0 if all requests were answered
   */
  public static CompletionStage<Integer> whileAnswersArrive(
      ActorSystem<?> system, List<? extends CompletableFuture<?>> requests, Duration patience) {
    var result = new CompletableFuture<Integer>();
    var unanswered = new AtomicInteger(requests.size());
    IntConsumer giveUpIfStill =
        count ->
            SchedulerTimers.once(
                system.scheduler(),
                patience,
                () -> {
                  if (unanswered.get() == count) {
                    result.complete(count);
                  }
                },
                RaftDispatchers.clients(system));
    giveUpIfStill.accept(requests.size());
    for (var request : requests) {
      request.whenComplete((reply, failure) -> {
        if (failure != null) {
          result.completeExceptionally(failure);
        } else if (unanswered.decrementAndGet() == 0) {
          result.complete(0);
        } else {
          giveUpIfStill.accept(unanswered.get());
        }
      });
    }
    return result.whenComplete(
        (count, failure) -> requests.forEach(request -> request.cancel(false)));
  }

  private static <R> void attempt(
      ActorSystem<?> system, Supplier<CompletionStage<R>> request, CompletableFuture<R> result) {
    if (result.isCancelled()) {
      return;
    }
    request
        .get()
        .whenComplete((reply, failure) -> {
          if (ExceptionCauses.unwrapped(failure) instanceof RaftException) {
            SchedulerTimers.once(
                system.scheduler(),
                RETRY_INTERVAL,
                () -> attempt(system, request, result),
                RaftDispatchers.clients(system));
          } else {
            LocalAsk.completing(result).accept(reply, failure);
          }
        });
  }
}
