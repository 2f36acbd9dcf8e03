package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.testkit.CountingStateMachine.Count;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.function.BiConsumer;

/** Simulated scenarios in which a busy follower collects committed entries. */
public final class ApplyPaceScenarios {
  private ApplyPaceScenarios() {}

  /** Runs {@code then} just after a follower has begun to collect entries. */
  private static void whileCollecting(long seed, BiConsumer<Cluster, PeerId> then) {
    ScopedValue.where(NodeConfig.HANDLERS_IN_PLACE, false)
        .run(() ->
            Simulation.of(CountingStateMachine::new)
                .peers(2)
                .seed(seed)
                .run(cluster -> {
                  cluster.replicate(new Mark("first"), 2);
                  var leader = cluster.awaitLeader();
                  var follower = cluster.others(leader).getFirst();
                  cluster.runFor(Duration.ofMillis(100));
                  for (var i = 0; i < 10 && unapplied(cluster, follower) == 0; i++) {
                    cluster.propose(leader, new Mark("write " + i));
                    cluster.runFor(Duration.ofMillis(2));
                  }
                  assertThat(unapplied(cluster, follower)).as("collected entries").isPositive();
                  then.accept(cluster, follower);
                }));
  }

  private static long unapplied(Cluster cluster, PeerId peer) {
    var status = cluster.status(peer).orElseThrow();
    return status.commitIndex().value() - status.lastApplied().value();
  }

  public static void leaderFallsSilent(long seed) {
    whileCollecting(
        seed,
        (cluster, follower) -> {
          cluster.isolate(follower);
          cluster.runFor(Duration.ofMillis(11));
          assertThat(unapplied(cluster, follower)).isZero();
          cluster.heal(follower);
        });
  }

  public static void readArrives(long seed) {
    whileCollecting(
        seed,
        (cluster, follower) -> {
          var read = cluster.read(follower, new Count(), ReadConsistency.follower());
          cluster.runFor(Duration.ofNanos(1000)); // Less than a message needs.
          assertThat(unapplied(cluster, follower)).isZero();
          cluster.runFor(Duration.ofMillis(3));
          assertThat(read.outcome()).isEqualTo(Request.Outcome.DONE);
        });
  }
}
