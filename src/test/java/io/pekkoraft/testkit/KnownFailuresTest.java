package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Seeds;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Reproduces faults under which real Raft systems have failed in elections, leadership transfers or
 * reads.
 */
@Tag("simulated")
@FullTier
class KnownFailuresTest {
  private static final int SEEDS = Seeds.count(20);
  private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(300);

  private static void overSeeds(int peers, String settings, Consumer<Cluster> scenario) {
    Simulation.of(Registers::new)
        .peers(peers)
        .settings(settings)
        .linearizable(Registers.OnKey.class, Registers.OnKey::key)
        .overSeeds(SEEDS, scenario);
  }

  private static Registers.Put put(int value) {
    return new Registers.Put("k", "v" + value);
  }

  private static void cutBothDirections(Cluster cluster, PeerId one, PeerId other) {
    cluster.network().cut(one, other);
    cluster.network().cut(other, one);
  }

  private static void requireNewTermsAtMost(Cluster cluster, int maxNewTerms, Runnable events) {
    var before = cluster.newestTerm().value();
    events.run();
    assertThat(cluster.newestTerm().value() - before).isBetween(0L, (long) maxNewTerms);
  }

  @Test
  @DisplayName("a failed link between the leader and one follower causes at most one new term")
  void oneLinkIsCut() {
    overSeeds(
        3,
        "",
        cluster -> {
          cluster.replicate(put(1), 3);
          var leader = cluster.awaitLeader();
          cutBothDirections(cluster, leader, cluster.others(leader).get(0));
          requireNewTermsAtMost(cluster, 1, () -> cluster.runFor(Duration.ofSeconds(10)));
          cluster.replicate(put(2), 2);
        });
  }

  @Test
  @DisplayName("if two of five peers each reach only one other peer, there is at most one new term")
  void partlyConnected() {
    overSeeds(
        5,
        "",
        cluster -> {
          cluster.replicate(put(1), 5);
          var leader = cluster.awaitLeader();
          var rest = cluster.others(leader);
          for (var partlyConnected : rest.subList(2, 4)) {
            var neighbor = rest.get(rest.indexOf(partlyConnected) - 2);
            cluster.peers().stream()
                .filter(id -> !id.equals(partlyConnected) && !id.equals(neighbor))
                .forEach(id -> cutBothDirections(cluster, partlyConnected, id));
          }
          requireNewTermsAtMost(cluster, 1, () -> cluster.runFor(Duration.ofSeconds(10)));
          cluster.replicate(put(2), 3);
        });
  }

  @Test
  @DisplayName("a leader whose messages are not answered steps down within two election timeouts")
  void leaderWithoutReplies() {
    overSeeds(
        5,
        "",
        cluster -> {
          cluster.replicate(put(1), 5);
          var old = cluster.awaitLeader();
          cluster.others(old).forEach(other -> cluster.network().cut(other, old));
          cluster.await(
              "the leader steps down",
              ELECTION_TIMEOUT.multipliedBy(2),
              () -> cluster.status(old).map(status -> !status.isLeader()).orElse(false));
          cluster.replicate(put(2), 4);
        });
  }

  @Test
  @DisplayName(
      "a peer that was isolated while it became a candidate rejoins with at most one new term")
  void isolatedCandidateRejoins() {
    overSeeds(
        5,
        "",
        cluster -> {
          cluster.replicate(put(1), 5);
          var leader = cluster.awaitLeader();
          var successor = cluster.others(leader).get(0);
          // TimeoutNow makes the peer start a term without a pre-vote, and its requests are lost.
          cluster.others(successor).forEach(other -> cluster.network().cut(successor, other));
          cluster.admin().transfer(leader, Optional.of(successor));
          cluster.await(
              "the successor has started a new term",
              () ->
                  cluster
                      .status(successor)
                      .map(status -> status.term().isNewerThan(cluster.status(leader).get().term()))
                      .orElse(false));
          cluster.isolate(successor);
          cluster.runFor(Duration.ofSeconds(2));
          requireNewTermsAtMost(
              cluster,
              1,
              () -> {
                cluster.heal();
                cluster.replicate(put(2), 5);
                cluster.runFor(Duration.ofSeconds(2));
              });
        });
  }

  @Test
  @DisplayName("a transfer to a peer that is down, behind or isolated does not block writes")
  void failedTransfers() {
    overSeeds(
        3,
        "",
        cluster -> {
          cluster.replicate(put(1), 3);
          var leader = cluster.awaitLeader();
          var other = cluster.others(leader).get(0);
          cluster.crash(other);
          cluster.admin().transfer(leader, Optional.of(other));
          cluster.replicate(put(2), 2);
          cluster.start(other);
          cluster.isolate(other);
          cluster.replicate(put(3), 2);
          cluster.admin().transfer(cluster.awaitLeader(), Optional.of(other));
          cluster.heal(other);
          cluster.replicate(put(4), 3);
          // Another peer may lead now.
          var last = cluster.awaitLeader();
          cluster.isolate(last);
          cluster.admin().transfer(last, Optional.empty());
          cluster.replicate(put(5), 2);
          cluster.heal(last);
          cluster.replicate(put(6), 3);
        });
  }

  @Test
  @DisplayName("a leader in the minority answers no linearizable read")
  void readInTheMinority() {
    overSeeds(
        5,
        "",
        cluster -> {
          cluster.replicate(put(1), 5);
          var old = cluster.awaitLeader();
          cluster
              .network()
              .partition(
                  List.of(old, cluster.others(old).get(0)), cluster.others(old).subList(1, 4));
          var read = cluster.read(old, new Registers.Get("k"));
          cluster.replicate(put(2), 3);
          cluster.runFor(Duration.ofSeconds(1));
          assertThat(read.outcome()).isNotEqualTo(Request.Outcome.DONE);
        });
  }

  @Test
  @DisplayName("a leader that was paused for longer than its lease answers no read from the lease")
  void leaseAfterAPause() {
    overSeeds(
        3,
        "reads.lease = on",
        cluster -> {
          cluster.replicate(put(1), 3);
          var old = cluster.awaitLeader();
          cluster.pause(old, Duration.ofSeconds(2));
          // The read waits in the mailbox during the pause.
          var read = cluster.read(old, new Registers.Get("k"), ReadConsistency.lease());
          cluster.replicate(put(2), 2);
          cluster.await(
              "the former leader answers the read",
              () -> read.outcome() != Request.Outcome.PENDING);
          assertThat(read.outcome()).isNotEqualTo(Request.Outcome.DONE);
        });
  }

  @Test
  @DisplayName("followers that learn that their leader is down use staggered elections")
  void staggeredElection() {
    var failureDetectionTime = Duration.ofMillis(250);
    // In a staggered election, the second peer becomes a candidate after three quarters of the
    // minimum election timeout. The first peer must have won by then.
    var secondCandidateDelay = Duration.ofMillis(1500);
    overSeeds(
        5,
        "election-timeout { min = 2s, max = 4s }",
        cluster -> {
          cluster.startFailureDetectors();
          cluster.replicate(put(1), 5);
          var leader = cluster.awaitLeader();
          cluster.runFor(Duration.ofSeconds(2)); // All leases must have expired.
          var term = cluster.newestTerm();
          var before = cluster.time();
          cluster.restart(
              leader); // The pings of a new process prove that the former one has stopped.
          cluster.runFor(Duration.ofMillis(60));
          cluster.crash(leader);
          cluster.await("another peer leads", () -> cluster.leader().isPresent());
          assertThat(cluster.time().minus(before))
              .isLessThan(failureDetectionTime.plus(secondCandidateDelay));
          assertThat(cluster.newestTerm()).isEqualTo(term.next());
        });
  }
}
