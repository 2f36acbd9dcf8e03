package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class OutageProbeTest {
  private record Ask(Duration timeout, CompletableFuture<?> reply) {}

  private record SilentShows(List<Ask> asks) implements Shows {
    @Override
    public <Reply> CompletionStage<Reply> ask(
        String show, Function<ActorRef<Reply>, TicketOffice.Command> command, Duration timeout) {
      var reply = new CompletableFuture<Reply>();
      asks.add(new Ask(timeout, reply));
      return reply;
    }
  }

  @Test
  @DisplayName("a slow show gets one attempt at a time, and longer to answer as the outage lasts")
  void slowShow() {
    var asks = new ArrayList<Ask>();
    var killedAt = System.nanoTime() - Duration.ofSeconds(10).toNanos();
    var probe =
        BehaviorTestKit.create(
            OutageProbe.create(
                new SilentShows(asks), killedAt, Outage.of(Set.of("a")), outage -> {}));
    var round = probe.selfInbox().receiveMessage();

    probe.run(round);
    probe.run(round);
    assertThat(asks).hasSize(1);
    assertThat(asks.get(0).timeout()).isGreaterThan(Duration.ofSeconds(2));

    asks.get(0).reply().completeExceptionally(new TimeoutException());
    probe.runOne();
    probe.run(round);
    assertThat(asks).hasSize(2);
  }
}
