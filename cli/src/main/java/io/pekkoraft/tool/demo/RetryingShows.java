package io.pekkoraft.tool.demo;

import io.pekkoraft.internal.node.http.HttpProblem;
import io.pekkoraft.internal.node.http.ProblemException;
import io.pekkoraft.tool.demo.SalesLedger.Sale;
import io.pekkoraft.tool.demo.TicketOffice.Command;
import io.pekkoraft.tool.demo.TicketOffice.Sold;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The client of the ticket office demo, which sells the seats of shows and has one sharded entity
 * for each show. The client sends commands to these entities through one of the running nodes, and
 * records each confirmed sale in the {@link SalesLedger}.
 *
 * <p>Cluster Sharding loses the commands that it has sent to a killed node. If the caller's timeout
 * allows it, the client therefore resends a command that has received no reply, which is safe
 * because all commands are idempotent. If the retries fail too, the client reports the first
 * failure.
 */
record RetryingShows(TicketOfficeNodes nodes, SalesLedger ledger) implements Shows {
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(2);

  @Override
  public <R> CompletionStage<R> ask(
      String show, Function<ActorRef<R>, Command> command, Duration timeout) {
    var requestedAt = System.currentTimeMillis();
    return attempt(show, command, timeout)
        .thenApply(reply -> {
          if (reply instanceof Sold sold) {
            var sale = new Sale(show, sold.seat(), sold.customer());
            ledger.confirm(sale, requestedAt, System.currentTimeMillis());
          }
          return reply;
        });
  }

  private <R> CompletionStage<R> attempt(
      String show, Function<ActorRef<R>, Command> command, Duration remaining) {
    var node = nodes.nodeFor(show);
    if (node.isEmpty()) {
      return CompletableFuture.failedStage(
          new ProblemException(
              HttpProblem.unavailable(
                  "No node is running. The request had no effect. Start a node.")));
    }
    if (remaining.compareTo(ATTEMPT_TIMEOUT) <= 0) {
      return node.get().ask(show, command, remaining);
    }
    return node.get()
        .ask(show, command, ATTEMPT_TIMEOUT)
        .exceptionallyCompose(failure ->
            attempt(show, command, remaining.minus(ATTEMPT_TIMEOUT))
                .exceptionallyCompose(retryFailure -> CompletableFuture.failedStage(failure)));
  }
}
