package io.pekkoraft.tool.demo;

import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.http.HttpProblem;
import io.pekkoraft.internal.http.ProblemException;
import io.pekkoraft.tool.demo.TicketOffice.Command;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Sends commands to the shows of the ticket office demo through one of the running nodes. If the
 * outcome of a command is unknown, the command is retried, which is safe because all commands are
 * idempotent. If the retries fail too, the first failure is reported.
 */
record RetryingShows(TicketOfficeNodes nodes) implements Shows {
  private static final int MAX_ATTEMPTS = 10;

  @Override
  public <Reply> CompletionStage<Reply> ask(
      String show, Function<ActorRef<Reply>, Command> command, Duration timeout) {
    return attempt(1, show, command, System.nanoTime() + timeout.toNanos());
  }

  private <Reply> CompletionStage<Reply> attempt(
      int attemptNumber,
      String show,
      Function<ActorRef<Reply>, Command> command,
      long deadlineNanos) {
    var remainingNanos = deadlineNanos - System.nanoTime();
    return nodes
        .nodeFor(show)
        .map(node -> node.ask(show, command, Duration.ofNanos(Math.max(remainingNanos, 1))))
        .orElseGet(RetryingShows::noNodeRunning)
        .exceptionallyCompose(
            failure ->
                attemptNumber < MAX_ATTEMPTS && remainingNanos > 0 && isOutcomeUnknown(failure)
                    ? attempt(attemptNumber + 1, show, command, deadlineNanos)
                        .exceptionallyCompose(
                            retryFailure -> CompletableFuture.failedStage(failure))
                    : CompletableFuture.failedStage(failure));
  }

  private static boolean isOutcomeUnknown(Throwable failure) {
    return Causes.unwrapped(failure) instanceof OutcomeUnknown;
  }

  private static <Reply> CompletionStage<Reply> noNodeRunning() {
    return CompletableFuture.failedStage(
        new ProblemException(
            HttpProblem.unavailable(
                "No node is running. The request had no effect. Start a node.")));
  }
}
