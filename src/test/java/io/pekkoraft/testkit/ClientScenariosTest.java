package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.testkit.Registers.Get;
import io.pekkoraft.testkit.Registers.Put;
import io.pekkoraft.testkit.Request.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the guarantees of clients with sessions in the simulator, for example that a retried
 * command takes effect only once (thesis §6.3).
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
class ClientScenariosTest {
  private static final int SEEDS = Seeds.count(20);

  private static Simulation simulation() {
    return Simulation.of(Registers::new)
        .peers(3)
        .linearizable(Registers.OnKey.class, Registers.OnKey::key);
  }

  private static void awaitOutcome(Cluster cluster, Request<?> request) {
    cluster.await("a reply to " + request.message(), () -> request.outcome() != Outcome.PENDING);
  }

  @Test
  @DisplayName("a command takes effect once, although its leader crashes")
  void leaderCrashes() {
    simulation()
        .settings("client.resend-after = 100 ms")
        .overSeeds(
            SEEDS,
            cluster -> {
              var client = cluster.newClient();
              awaitOutcome(cluster, client.propose(new Put("k", "before")));
              var write = client.propose(new Put("k", "x"));
              cluster.runFor(Duration.ofNanos(cluster.random().nextLong(2_000_000)));
              var old = cluster.lastLeader().orElseThrow();
              cluster.crash(old);
              awaitOutcome(cluster, write);
              assertThat(write.outcome()).isEqualTo(Outcome.DONE);
              assertThat(write.result()).isEqualTo("before");
              cluster.start(old);
            });
  }

  @Test
  @DisplayName(
      "snapshots include the sessions: a peer that starts from one knows which commands were"
          + " applied")
  void snapshot() {
    simulation()
        .settings("snapshots { min-entries = 5, max-entries = 5, keep-size = 0 }")
        .settings("client { resend-after = 50 ms, max-in-flight = 1 }")
        .overSeeds(
            SEEDS,
            cluster -> {
              var client = cluster.newClient();
              awaitOutcome(cluster, client.propose(new Put("k", "0")));
              var maxDelay = Duration.ofMillis(80);
              // Late replies cause requests to be sent again.
              cluster.network().varyLatency(maxDelay);
              cluster.network().delayReplies(maxDelay);
              var requests = new ArrayList<Request<String>>();
              for (var i = 1; i <= 12; i++) {
                requests.add(client.propose(new Put("k", "" + i)));
                cluster.runFor(Duration.ofMillis(60));
                cluster.restart(cluster.peers().stream().skip(i % 3).findFirst().orElseThrow());
              }
              cluster.network().makeReliable();
              // The oracles fail the run if a command that was sent again takes effect twice.
              requests.forEach(request -> awaitOutcome(cluster, request));
            });
  }

  @Test
  @DisplayName("no client receives the result of another client's command")
  void ownResults() {
    simulation()
        .settings("client.resend-after = 100 ms")
        .overSeeds(
            SEEDS,
            cluster -> {
              var one = cluster.newClient();
              var two = cluster.newClient();
              awaitOutcome(cluster, one.propose(new Put("one", "a")));
              awaitOutcome(cluster, two.propose(new Put("two", "b")));
              cluster.isolate(cluster.awaitLeader());
              var first = one.propose(new Put("one", "c"));
              var second = two.propose(new Put("two", "d"));
              awaitOutcome(cluster, first);
              awaitOutcome(cluster, second);
              assertThat(first.result()).isEqualTo("a");
              assertThat(second.result()).isEqualTo("b");
            });
  }

  @Test
  @DisplayName(
      "if a session expires before the client gets a reply, the command's outcome is unknown, and"
          + " the client's next command succeeds")
  void expired() {
    simulation()
        .settings("sessions.expire-after = 200 ms")
        .settings("client { resend-after = 100 ms, timeout = 1 s }")
        .overSeeds(
            SEEDS,
            cluster -> {
              var disconnected = cluster.newClient();
              var other = cluster.newClient();
              awaitOutcome(cluster, disconnected.propose(new Put("k", "before")));
              disconnected.dropReplies();
              var lost = disconnected.propose(new Put("k", "x"));
              cluster.runFor(Duration.ofMillis(5));
              disconnected.isolate();
              // Another client writes for 400 ms, twice as long as sessions.expire-after.
              for (var i = 0; i < 8; i++) {
                awaitOutcome(cluster, other.propose(new Put("time", "passes " + i)));
                cluster.runFor(Duration.ofMillis(50));
              }
              disconnected.reconnect();
              awaitOutcome(cluster, lost);
              assertThat(lost.outcome()).isEqualTo(Outcome.UNKNOWN);
              var next = disconnected.propose(new Put("k", "y"));
              awaitOutcome(cluster, next);
              assertThat(next.outcome()).isEqualTo(Outcome.DONE);
            });
  }

  @Test
  @DisplayName("a client reads its own writes")
  void readsItsWrites() {
    simulation()
        .overSeeds(
            SEEDS,
            cluster -> {
              var client = cluster.newClient();
              cluster.awaitLeader();
              for (var i = 0; i < 10; i++) {
                var written = client.propose(new Put("k", "" + i));
                awaitOutcome(cluster, written);
                var read = client.readInSession(new Get("k"));
                awaitOutcome(cluster, read);
                assertThat(read.result()).isEqualTo("" + i);
              }
            });
  }
}
