package io.pekkoraft.internal.core.raft.feature.digest;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Transfers.transferLeadership;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StateCheckTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  """
                  pekko-raft {
                    limits-for-tests.monitoring.state-check.interval = 100 ms
                    election-timeout { min = 1 s, max = 2 s }
                    client.timeout = 20 s
                  }
                  """)
              .withFallback(ConfigFactory.load("in-memory.conf")));

  record Add(long amount, boolean negate) implements Command<Long>, CborSerializable {}

  /** Sums the amounts. The old version of the handler ignores {@code negate}. */
  private static final class Sum extends StateMachine<Long> {
    private final boolean isOldVersion;

    private Sum(boolean isOldVersion) {
      this.isOldVersion = isOldVersion;
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Add.class,
              (sum, add) -> {
                var next = sum + (add.negate() && !isOldVersion ? -add.amount() : add.amount());
                return Effect().persist(next).thenReply(next);
              })
          .build();
    }
  }

  @Test
  @DisplayName(
      "if one peer has an older handler, the leader reports the state divergence in an event and"
          + " in explain(), and the next leader reports it again")
  void olderHandlerCausesStateDivergence() throws Exception {
    var events = kit.<RaftEvent.StateDiverged>createTestProbe();
    kit.system()
        .eventStream()
        .tell(new EventStream.Subscribe<>(RaftEvent.StateDiverged.class, events.getRef()));
    // The first state machine is created only to check the snapshot format, and the next three
    // belong to the peers. The last peer gets the old version of the handler.
    var created = new AtomicInteger();
    var group =
        RaftGroup.spawn(
            kit.system(),
            "sum",
            PeerId.setOf("p1", "p2", "p3"),
            () -> new Sum(created.getAndIncrement() == 3));

    await(group.propose(new Add(10, false)));
    await(group.propose(new Add(5, true)));
    var event = events.receiveMessage();
    assertThat(event.description()).contains("has a different state than", "different versions");
    assertThat(event.equalAt()).isLessThanOrEqualTo(event.differentAt());
    var explained = await(group.admin().explain()).get(event.peer());
    assertThat(explained.problems())
        .extracting(Problem::kind)
        .contains(Problem.Kind.STATE_DIVERGED);

    // A leader that is elected later detects the divergence again.
    transferLeadership(group.admin(), event.follower());
    events.fishForMessage(
        Duration.ofSeconds(20),
        next ->
            next.peer().equals(event.peer())
                ? FishingOutcomes.continueAndIgnore()
                : FishingOutcomes.complete());
  }
}
