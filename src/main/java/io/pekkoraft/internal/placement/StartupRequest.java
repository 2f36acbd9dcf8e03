package io.pekkoraft.internal.placement;

import io.pekkoraft.RaftException;
import io.pekkoraft.internal.util.Ask;
import io.pekkoraft.internal.util.Causes;
import io.pekkoraft.internal.util.RaftDispatchers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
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

  private static <R> void attempt(
      ActorSystem<?> system, Supplier<CompletionStage<R>> request, CompletableFuture<R> result) {
    request
        .get()
        .whenComplete(
            (reply, failure) -> {
              if (Causes.unwrapped(failure) instanceof RaftException) {
                system
                    .scheduler()
                    .scheduleOnce(
                        RETRY_INTERVAL,
                        () -> attempt(system, request, result),
                        RaftDispatchers.clients(system));
              } else {
                Ask.completing(result).accept(reply, failure);
              }
            });
  }
}
