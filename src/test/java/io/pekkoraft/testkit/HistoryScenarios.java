package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.protocol.ClientMessage.Explain;
import java.time.Duration;
import java.util.ArrayList;
import java.util.function.Consumer;

/**
 * Scenarios in which a new release of a state machine adds a serializer, raises the machine
 * version, or drops support for an old version. Each result that the group has already acknowledged
 * must remain valid, or else the affected peer must stop and report the reason.
 */
public final class HistoryScenarios {
  private static final Duration SETTLE = Duration.ofSeconds(5);
  private static final String SNAPSHOT_OF_EACH_ENTRY =
      "snapshots { min-entries = 1, max-entries = 1 }";

  private final Cluster cluster;
  private int commands;

  /** Adds a fee of 5 under version 1, and of 7 under later versions. */
  public record Charge(int id) implements Command<Long>, CborSerializable {}

  /** Adds 100, and publishes a value. */
  public record Pay(int id) implements Command<Long>, CborSerializable {}

  /** Starts a timer that charges a fee. */
  public record ChargeLater(int id, long millis) implements Command<Long>, CborSerializable {}

  public record Total() implements Query<Long>, CborSerializable {}

  /** Stands for {@link Charge} in a release that has forgotten the serializer. */
  public record Unbound() implements Command<Long> {}

  private static final class Release extends StateMachine<Long> {
    private final int oldest;
    private final int version;
    private final boolean hasSerializer;

    Release(int oldest, int version, boolean hasSerializer) {
      this.oldest = oldest;
      this.version = version;
      this.hasSerializer = hasSerializer;
    }

    @Override
    public int version() {
      return version;
    }

    @Override
    public int oldestVersion() {
      return oldest;
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return (context, total, command) -> {
        Command<Long> value = hasSerializer ? new Charge(-1) : new Unbound();
        if (command instanceof Pay) {
          return Effect().persist(total + 100).thenPublish(value).thenReply(total + 100);
        }
        if (command instanceof ChargeLater later) {
          return Effect()
              .none()
              .thenStartTimer("fee", Duration.ofMillis(later.millis()), value)
              .thenReply(total);
        }
        var fee = oldest == 1 && context.version() == 1 ? 5 : 7;
        return Effect().persist(total + fee).thenReply(total + fee);
      };
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return (total, query) -> total;
    }
  }

  private HistoryScenarios(Cluster cluster) {
    this.cluster = cluster;
  }

  private static void run(
      long seed, boolean hasSerializer, String settings, Consumer<HistoryScenarios> scenario) {
    Simulation.of(() -> new Release(1, 1, hasSerializer))
        .seed(seed)
        .settings(settings)
        .run(cluster -> {
          if (!hasSerializer) {
            cluster.tolerateUnserializableEffects();
          }
          scenario.accept(new HistoryScenarios(cluster));
        });
  }

  private void deploy(PeerId id, int oldest, int version) {
    cluster.deploy(id, () -> new Release(oldest, version, true));
  }

  private void rollOut(int oldest, int version) {
    for (var id : cluster.peers()) {
      deploy(id, oldest, version);
      cluster.runFor(SETTLE);
    }
  }

  private void deployAtOnce(int oldest, int version) {
    cluster.peers().forEach(id -> deploy(id, oldest, version));
    cluster.runFor(SETTLE);
  }

  private long resultOf(Request<Long> request) {
    cluster.await("the request succeeds", () -> request.outcome() == Request.Outcome.DONE);
    return request.result();
  }

  private long apply(Command<Long> command) {
    return resultOf(cluster.propose(cluster.awaitLeader(), command));
  }

  private void charge(int times) {
    for (var i = 0; i < times; i++) {
      apply(new Charge(commands++));
    }
  }

  private void assertTotalOnEachPeer(long total) {
    cluster.runFor(SETTLE);
    for (var id : cluster.running()) {
      var read =
          cluster.read(id, new Total(), ReadConsistency.atLeast(cluster.latestAcknowledged()));
      assertThat(resultOf(read)).as("on %s", id).isEqualTo(total);
    }
  }

  private String explanationOf(PeerId id) {
    var replies = new ArrayList<Explanation>();
    cluster.<Explanation>ask(id, Explain::new, replies::add);
    cluster.await("the peer explains itself", () -> !replies.isEmpty());
    return replies.get(0).problems().toString();
  }

  private String errorOfClient() {
    var request = cluster.newGroupClient().read(new Total());
    cluster.await(
        "the client gives up",
        Duration.ofMinutes(1),
        () -> request.outcome() != Request.Outcome.PENDING);
    return request.toString();
  }

  public static void serializerOfNotificationAdded(long seed) {
    run(
        seed,
        false,
        "",
        scenario -> {
          for (var i = 1; i <= 3; i++) {
            assertThat(scenario.apply(new Pay(i))).isEqualTo(100 * i);
          }
          assertThat(scenario.explanationOf(scenario.cluster.awaitLeader()))
              .contains("notification is lost", Unbound.class.getName());

          scenario.rollOut(1, 1);

          scenario.apply(new Pay(4));
          scenario.assertTotalOnEachPeer(400);
        });
  }

  public static void serializerOfTimerAdded(long seed) {
    run(
        seed,
        false,
        "",
        scenario -> {
          var cluster = scenario.cluster;
          var leader = cluster.awaitLeader();
          var faulty = new ArrayList<Request<Long>>();
          var others = new ArrayList<Request<Long>>();
          for (var i = 0; i < 40; i++) {
            if (i % 10 == 0) {
              faulty.add(cluster.propose(leader, new ChargeLater(i, 0)));
            }
            others.add(cluster.propose(leader, new Charge(i)));
            others.add(cluster.read(leader, new Total(), ReadConsistency.linearizable()));
            cluster.runFor(Duration.ofMillis(1));
          }
          cluster.runFor(SETTLE);
          assertThat(others).allMatch(it -> it.outcome() == Request.Outcome.DONE);
          assertThat(faulty)
              .allSatisfy(it ->
                  assertThat(it.toString()).contains("had no effect", Unbound.class.getName()));

          scenario.rollOut(1, 1);

          scenario.assertTotalOnEachPeer(200);
        });
  }

  /** The command was acknowledged, so a release that lacks the serializer must not skip it. */
  public static void serializerOfTimerRemoved(long seed) {
    run(
        seed,
        true,
        "",
        scenario -> {
          var cluster = scenario.cluster;
          cluster.tolerateUnserializableEffects();
          scenario.apply(new ChargeLater(1, 2000));

          cluster.peers().forEach(cluster::crash);
          cluster.peers().forEach(id -> cluster.deploy(id, () -> new Release(1, 1, false)));
          cluster.runFor(SETTLE);
          assertThat(scenario.explanationOf(cluster.peers().first()))
              .contains(Unbound.class.getName());

          scenario.deployAtOnce(1, 1);
          scenario.assertTotalOnEachPeer(5);
        });
  }

  /** A follower that has the serializer may apply the command before it learns of the skip. */
  public static void serializerOfTimerOnOneFollower(long seed) {
    run(
        seed,
        false,
        "",
        scenario -> {
          var cluster = scenario.cluster;
          var leader = cluster.awaitLeader();
          scenario.deploy(cluster.others(leader).iterator().next(), 1, 1);
          cluster.runFor(SETTLE);

          var request = cluster.propose(leader, new ChargeLater(1, 0));
          cluster.runFor(SETTLE);
          assertThat(request.toString()).contains("had no effect");

          scenario.charge(1);
          scenario.assertTotalOnEachPeer(5);
          assertThat(cluster.peers())
              .allMatch(id -> cluster.status(id).orElseThrow().pendingTimers() == 0);
        });
  }

  /** No peer can help another, so each needs its own snapshot from after the raise. */
  public static void versionDroppedAfterRaise(long seed) {
    run(
        seed,
        true,
        "",
        scenario -> {
          scenario.charge(10);
          scenario.rollOut(1, 2);
          scenario.charge(1);

          scenario.deployAtOnce(2, 2);

          scenario.assertTotalOnEachPeer(57);
        });
  }

  /** One node skips the release that implements both versions. */
  public static void releaseSkippedByOnePeer(long seed) {
    run(
        seed,
        true,
        "",
        scenario -> {
          var cluster = scenario.cluster;
          scenario.charge(10);
          var skipping = cluster.awaitLeader();
          scenario.deploy(skipping, 2, 2);
          cluster.runFor(SETTLE);
          scenario.charge(1);
          cluster.runFor(SETTLE);
          scenario.charge(1);
          cluster.runFor(SETTLE);
          assertThat(scenario.explanationOf(skipping)).contains("needs the rules of version 1");

          for (var id : cluster.others(skipping)) {
            scenario.deploy(id, 1, 2);
            cluster.runFor(SETTLE);
          }
          scenario.charge(1);

          cluster.runFor(Duration.ofSeconds(30));
          scenario.assertTotalOnEachPeer(67);
        });
  }

  public static void releaseSkippedByAllPeers(long seed) {
    run(
        seed,
        true,
        "",
        scenario -> {
          scenario.charge(10);

          scenario.deployAtOnce(2, 2);

          assertThat(scenario.errorOfClient())
              .contains("needs the rules of version 1")
              .doesNotContain("quorum");
          scenario.deployAtOnce(1, 2);
          scenario.charge(1);
          scenario.assertTotalOnEachPeer(57);
        });
  }

  /** The snapshots include all old commands, but version 1 is in effect, and a timer is due. */
  public static void versionInEffectDropped(long seed) {
    run(
        seed,
        true,
        SNAPSHOT_OF_EACH_ENTRY,
        scenario -> {
          var cluster = scenario.cluster;
          scenario.charge(10);
          scenario.apply(new ChargeLater(1, 200));
          cluster.runFor(Duration.ofMillis(150));
          var down = cluster.peers().first();
          cluster.peers().forEach(id -> scenario.deploy(id, 2, 2));
          cluster.crash(down);

          assertThat(scenario.resultOf(cluster.newGroupClient().propose(new Charge(-2))))
              .isIn(57L, 64L);

          cluster.start(down);
          scenario.assertTotalOnEachPeer(64);
        });
  }

  public static void allPeersRolledBack(long seed) {
    run(
        seed,
        true,
        "",
        scenario -> {
          scenario.rollOut(1, 2);
          scenario.charge(1);

          scenario.deployAtOnce(1, 1);

          assertThat(scenario.errorOfClient())
              .contains("uses version 2", "has only version 1")
              .doesNotContain("quorum");
          scenario.deployAtOnce(1, 2);
          scenario.assertTotalOnEachPeer(7);
        });
  }
}
