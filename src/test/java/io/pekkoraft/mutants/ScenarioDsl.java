package io.pekkoraft.mutants;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.CountingStateMachine;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import io.pekkoraft.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Helper methods and settings that the simulated scenarios of the mutation tests share. */
final class ScenarioDsl {
  /**
   * Settings with low limits. A size limit of one byte allows only one entry per message, and one
   * event per write.
   */
  static final String LOW_LIMITS =
      "replication { max-batch-size = 1, max-in-flight-messages = 2 }, wal.max-write-size = 1,"
          + " max-apply-batch = 3";

  private ScenarioDsl() {}

  static Simulation simulation(int peers, long seed) {
    return Simulation.of(CountingStateMachine::new).peers(peers).seed(seed);
  }

  /**
   * Settings for the heartbeat interval and the range of the election timeout. The extension of the
   * timeout on busy machines is turned off, because scenarios depend on the exact values.
   */
  static String elections(Duration heartbeat, int minTimeoutMillis, int maxTimeoutMillis) {
    return "heartbeat-interval = %d ms, election-timeout { min = %d ms, max = %d ms, max-extension-factor = 1 }"
        .formatted(heartbeat.toMillis(), minTimeoutMillis, maxTimeoutMillis);
  }

  /**
   * Waits until a peer in {@code among} leads in a term newer than {@code after}, and returns that
   * peer.
   */
  static PeerId watchForLeader(Cluster cluster, List<PeerId> among, Term after) {
    var leaders = new ArrayList<PeerId>();
    watch(
        cluster,
        "one of " + among + " leads in a term newer than " + after,
        () -> {
          for (var id : among) {
            var status = cluster.status(id).orElseThrow();
            if (status.isLeader() && status.term().isNewerThan(after)) {
              leaders.add(id);
            }
          }
          return !leaders.isEmpty();
        });
    return leaders.get(0);
  }

  /**
   * Waits up to 5 s of virtual time for {@code condition}. Checks it every 20 µs, which is shorter
   * than the usual latency of a message.
   *
   * @param description describes the condition, for the error message
   */
  static void watch(Cluster cluster, String description, BooleanSupplier condition) {
    var end = cluster.time().plus(Duration.ofSeconds(5));
    while (!condition.getAsBoolean()) {
      require(cluster.time().compareTo(end) < 0, "%s within 5 s", description);
      cluster.runFor(Duration.ofNanos(20_000));
    }
  }

  /** Sends {@code count} commands to one peer, one each millisecond. */
  static void propose(Cluster cluster, PeerId peer, int count) {
    for (var i = 0; i < count; i++) {
      cluster.propose(peer, new Mark("x" + i + "@" + cluster.time().toMillis()));
      runForMillis(cluster, 1);
    }
  }

  /** Advances virtual time. */
  static void runForMillis(Cluster cluster, long millis) {
    cluster.runFor(Duration.ofMillis(millis));
  }

  static Term term(Cluster cluster, PeerId peer) {
    return cluster.status(peer).orElseThrow().term();
  }

  static List<PeerId> others(Cluster cluster, PeerId... excluded) {
    return cluster.others(excluded);
  }

  /**
   * Fails the scenario with an {@link AssertionError} unless {@code holds} is true.
   *
   * @param rule the error message, as a format string for {@code values}
   */
  static void require(boolean holds, String rule, Object... values) {
    if (!holds) {
      throw new AssertionError(rule.formatted(values));
    }
  }

  /** Runs {@code events}, which must change neither the leader nor the term. */
  static void requireSameLeader(Cluster cluster, PeerId leader, Runnable events) {
    var term = term(cluster, leader);
    events.run();
    var newLeader = cluster.leader();
    require(
        newLeader.filter(leader::equals).isPresent(),
        "the leader must stay the same, but changed from %s to %s",
        leader,
        newLeader.map(PeerId::toString).orElse("none"));
    var newTerm = term(cluster, leader);
    require(
        newTerm.equals(term),
        "the term must stay the same, but changed from %s to %s",
        term,
        newTerm);
  }
}
