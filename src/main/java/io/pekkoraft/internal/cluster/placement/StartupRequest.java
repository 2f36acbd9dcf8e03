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

/** Repeats a request to a group that is starting. */
public final class StartupRequest {
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

  private StartupRequest() {}

  /**
   * Sends an idempotent request again after each {@link RaftException}. The result never completes
   * if the actor system terminates first.
   */
  public static <R> CompletableFuture<R> untilAnswered(
      ActorSystem<?> system, Supplier<CompletionStage<R>> request) {
    var result = new CompletableFuture<R>();
    attempt(system, request, result);
    return result;
  }

  /**
   * Waits for requests from {@link #untilAnswered}, but cancels the remaining ones when none has
   * been answered for the time {@code patience}.
   *
   * @return the number of cancelled requests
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
      request.whenComplete(
          (reply, failure) -> {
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
        .whenComplete(
            (reply, failure) -> {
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
