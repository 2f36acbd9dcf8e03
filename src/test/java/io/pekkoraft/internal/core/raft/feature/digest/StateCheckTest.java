package io.pekkoraft.internal.core.raft.feature.digest;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.Transfers.transferLeadership;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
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

  record Total() implements Query<Long>, CborSerializable {}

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
    public QueryHandler<Long> queryHandler() {
      return (sum, total) -> sum;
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
      "a peer with an older handler is reported and quarantined, until the group is repaired")
  void olderHandlerCausesStateDivergence() throws Exception {
    var diverged = kit.<RaftEvent.StateDiverged>createTestProbe();
    var quarantined = kit.<RaftEvent.StateQuarantined>createTestProbe();
    kit.system()
        .eventStream()
        .tell(new EventStream.Subscribe<>(RaftEvent.StateDiverged.class, diverged.getRef()));
    kit.system()
        .eventStream()
        .tell(new EventStream.Subscribe<>(RaftEvent.StateQuarantined.class, quarantined.getRef()));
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
    var event = diverged.receiveMessage();
    assertThat(event.description()).contains("has a different state than", "different versions");
    assertThat(event.equalAt()).isLessThanOrEqualTo(event.differentAt());
    var outvoted = quarantined.receiveMessage().peer();
    assertThat(await(group.admin().explain()).get(outvoted).problems())
        .anyMatch(it ->
            it.kind() == Problem.Kind.STATE_DIVERGED && it.text().contains("ctl repair-state sum"));
    assertThat(await(group.read(new Total()))).isEqualTo(5);

    await(group.admin().repairState(outvoted, Duration.ofMinutes(1)));

    assertThat(await(group.admin().explain()).values())
        .flatExtracting(Explanation::problems)
        .noneMatch(it -> it.kind() == Problem.Kind.STATE_DIVERGED);
    for (var peer : group.admin().peers()) {
      transferLeadership(group.admin(), peer);
      assertThat(await(group.read(new Total()))).isEqualTo(15);
    }
  }

  @Test
  @DisplayName("a client of a group without an agreeing majority is told how to repair it")
  void adviceForClients() throws Exception {
    var peers = PeerId.setOf("d1", "d2");
    var created = new AtomicInteger();
    var group =
        RaftGroup.spawn(
            kit.system(), "split", peers, () -> new Sum(created.getAndIncrement() == 2));
    var brief =
        RaftSettings.create(kit.system(), ConfigFactory.parseString("client.timeout = 1 s"));
    var client = RaftGroup.of(kit.system(), "split", peers, brief);

    await(group.propose(new Add(5, true)));

    awaitValue(
        () -> await(client.read(new Total()).handle((_, failure) -> String.valueOf(failure))),
        failure -> failure.contains("ctl repair-state split"));
  }

  record Waiting(Queue<Long> queue) implements CborSerializable {}

  private static final class Enqueuing extends StateMachine<Waiting> {
    private final List<Long> order;

    private Enqueuing(List<Long> order) {
      this.order = order;
    }

    @Override
    public Waiting emptyState() {
      return new Waiting(new ArrayDeque<>());
    }

    @Override
    public CommandHandler<Waiting> commandHandler() {
      return (_, _, _) -> Effect().persist(new Waiting(new ArrayDeque<>(order))).thenReply(0L);
    }
  }

  @Test
  @DisplayName("a peer whose queue has another order is quarantined")
  void orderOfQueue() throws Exception {
    var quarantined = kit.<RaftEvent.StateQuarantined>createTestProbe();
    kit.system()
        .eventStream()
        .tell(new EventStream.Subscribe<>(RaftEvent.StateQuarantined.class, quarantined.getRef()));
    var created = new AtomicInteger();
    var group =
        RaftGroup.spawn(
            kit.system(),
            "queue",
            PeerId.setOf("q1", "q2", "q3"),
            () ->
                new Enqueuing(created.getAndIncrement() == 3 ? List.of(1L, 2L) : List.of(2L, 1L)));

    await(group.propose(new Add(1, false)));

    assertThat(quarantined.receiveMessage(Duration.ofSeconds(30)).peer())
        .isIn(group.admin().peers());
  }
}
