package io.pekkoraft.internal.store.scrub;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.scrub.ScrubPosition.Pass;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScrubTest {
  private static final long MIB = 1 << 20;
  private static final long TIB = 1L << 40;
  private static final Duration DAY = Duration.ofDays(1);
  private static final List<String> CHECKS = List.of("files", "events-0");
  private static final Scrub.Settings DEFAULTS =
      new Scrub.Settings(Optional.of(DAY), 2 * MIB, 64 * MIB);

  private final int port = FreePorts.next();
  private ScrubSchedule schedule = new ScrubSchedule(DEFAULTS, Pass.NONE);

  @Test
  @DisplayName(
      "a pass over 2 TiB ends within its day despite restarts, and the next waits its turn")
  void endsInTime() {
    assertThat(schedule.beginIfDue(CHECKS)).isTrue();
    for (var check : CHECKS) {
      assertThat(schedule.pass().open()).startsWith(check);
      schedule.elapse(Duration.ofSeconds(TIB / schedule.plan(2 * TIB)));
      schedule.ended(check);
      assertThat(schedule.adviceIfLate()).isEmpty();
      schedule = new ScrubSchedule(DEFAULTS, schedule.pass());
      assertThat(schedule.beginIfDue(CHECKS)).isFalse();
    }
    schedule.elapse(Duration.ofHours(12));
    assertThat(schedule.adviceIfLate()).isEmpty();
    assertThat(schedule.beginIfDue(CHECKS)).isTrue();
  }

  @Test
  @DisplayName("the rate stays within its limits, and a store that needs more says so at once")
  void tooLarge() {
    assertThat(schedule.plan(1000 * MIB)).isEqualTo(2 * MIB);
    assertThat(schedule.plan(10 * TIB)).isEqualTo(64 * MIB);
    assertThat(schedule.adviceIfLate().orElseThrow())
        .isEqualTo("Raise pekko-raft.event-store.scrub.interval to 92h.");
  }

  @Test
  @DisplayName("a check without a result stops no other, and is reported until a pass ends in time")
  void late() {
    schedule.beginIfDue(CHECKS);
    schedule.ended("files");
    schedule.elapse(DAY);
    schedule.beginIfDue(CHECKS);
    assertThat(schedule.pass().open()).isEqualTo(CHECKS);
    assertThat(schedule.adviceIfLate()).isPresent();

    CHECKS.forEach(schedule::ended);
    assertThat(schedule.adviceIfLate()).isEmpty();
  }

  @Test
  @FullTier
  @DisplayName("a node continues its pass after a restart, and its status says that it is late")
  void restart(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory, 1)) {
      var first = start(systems, "interval = off", "");
      for (var i = 0; i < 12; i++) { // Each event fills a span.
        await(Notebook.write(first, "Note|" + i, "x".repeat(ReplicaComparison.SPAN_BYTES)));
      }
      savePositionAfterFourSpans(NodeStore.get(first));
      PersistenceSystems.stop(first);

      var second = start(systems, "interval = off", "");
      var ofResumed = spansOfPass(second);
      assertThat(spansOfPass(second) - ofResumed).isBetween(2.5, 4.5);
      assertThat(NodeStore.get(second).replicas().get(0).stored().lastScrub()).isPresent();
      PersistenceSystems.stop(second);

      var third = start(systems, "interval = 100ms", "rate = 64 KiB, max-rate = 64 KiB");
      var problems =
          awaitValue(
              () -> await(ClusterMonitor.get(third).status()).problems(Problem.Kind.SCRUB_LATE),
              found -> !found.isEmpty());
      assertThat(problems.get(0).nodes()).containsExactly("n1");
      awaitUntil(
          () -> new ScrubPosition(NodeStore.get(third)).load().ageMillis() != DAY.toMillis());
    }
  }

  private static void savePositionAfterFourSpans(NodeStore store) {
    var replica = store.replicas().get(0);
    var position = new ScrubPosition(store);
    try (var handle = store.pin(replica.group(), replica.peer())) {
      var spans = handle.digest(handle.lastBatch(), Bytes.EMPTY, 4 * ReplicaComparison.SPAN_BYTES);
      position.setKeys(
          replica, position.keysOf(replica, Instant.EPOCH).at(spans.nextKey().orElseThrow()));
    }
    position.save(new Pass(DAY.toMillis(), List.of(replica.name() + " keys")));
  }

  private ActorSystem<Void> start(PersistenceSystems systems, String scrub, String rates)
      throws Exception {
    var node =
        systems.start(
            "n1",
            """
            include "pekko-raft"
            pekko-raft.placement { replicas = 1, node-name = n1 }
            pekko-raft.event-store.scrub { %2$s }
            pekko-raft.limits-for-tests.event-store.scrub { %3$s }
            pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %1$s }
            pekko.cluster { seed-nodes = ["pekko://app@127.0.0.1:%1$s"], jmx.enabled = off }
            pekko.coordinated-shutdown.run-by-actor-system-terminate = off
            """
                .formatted(port, scrub, rates));
    await(Node.get(node).ready());
    return node;
  }

  /** Runs a pass, and returns what it has read, as a number of spans. */
  private static double spansOfPass(ActorSystem<?> node) throws Exception {
    var before = ScrubStatus.get(node).bytes();
    assertThat(await(JournalNode.get(node).store().scrub().orElseThrow().runPass())).isTrue();
    return (double) (ScrubStatus.get(node).bytes() - before) / ReplicaComparison.SPAN_BYTES;
  }
}
