package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.Seeds;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests membership changes (§6, thesis §4) in the simulator. {@code -Dsim.seed=N} runs only seed N.
 */
@Tag("simulated")
@FullTier
class MembershipSuiteTest {
  private static final int SEEDS = Seeds.count(8);

  /** The default of {@code InternalLimits.catchUpTimeout}. */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(10);

  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P4 = PeerId.of("p4");
  private static final PeerId P5 = PeerId.of("p5");

  private static void overSeeds(int peers, Consumer<Cluster> scenario) {
    Simulation.of(CountingStateMachine::new).peers(peers).overSeeds(SEEDS, scenario);
  }

  private static void runMillis(Cluster cluster, long millis) {
    cluster.runFor(Duration.ofMillis(millis));
  }

  /** Sends a command to the current leader every 7 ms, and returns at once. */
  private static void proposeInBackground(Cluster cluster, int commands) {
    cluster.later(
        Duration.ofMillis(7),
        () -> {
          cluster
              .lastLeader()
              .filter(cluster::isRunning)
              .ifPresent(leader -> cluster.propose(leader, new Mark("load " + commands)));
          if (commands > 0) {
            proposeInBackground(cluster, commands - 1);
          }
        });
  }

  private static SortedSet<PeerId> voters(Cluster cluster) {
    return cluster.members().orElseThrow().configuration().voters();
  }

  private static RaftStatus status(Cluster cluster, PeerId id) {
    return cluster.status(id).orElseThrow();
  }

  private static boolean hasJointConfiguration(Cluster cluster, PeerId id) {
    return status(cluster, id).configuration().configuration().isJoint();
  }

  /**
   * Runs until any peer has a joint configuration. Checks every 20 µs, which is less than the
   * latency of a message, so no other peer has received that configuration yet.
   */
  private static void awaitJointConfiguration(Cluster cluster) {
    var end = cluster.time().plus(Duration.ofSeconds(5));
    while (cluster.running().stream().noneMatch(id -> hasJointConfiguration(cluster, id))) {
      assertThat(cluster.time()).as("time without a joint configuration").isLessThan(end);
      cluster.runFor(Duration.ofNanos(20_000));
    }
  }

  @Test
  @DisplayName(
      "§6 a group grows from three peers to five and shrinks again, under load, while leaders"
          + " crash")
  void growsAndShrinks() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("before"), 3);
          proposeInBackground(cluster, 1_000);
          cluster.join(P4);
          cluster.join(P5);
          crashLeaders(cluster, 5);
          cluster.admin().addVoters(PeerId.setOf("p4", "p5"));
          assertThat(voters(cluster)).hasSize(5);
          crashLeaders(cluster, 5);
          cluster.admin().removePeers(PeerId.setOf("p1", "p4"));
          assertThat(voters(cluster)).isEqualTo(PeerId.setOf("p2", "p3", "p5"));
          cluster.replicate(new Mark("after"), 3);
        });
  }

  /**
   * Schedules this number of leader crashes, 300 to 600 ms apart. Each crashed leader restarts
   * after 150 ms.
   */
  private static void crashLeaders(Cluster cluster, int times) {
    cluster.later(
        Duration.ofMillis(300 + cluster.random().nextInt(300)),
        () -> {
          cluster
              .lastLeader()
              .ifPresent(leader -> {
                cluster.crash(leader);
                cluster.later(Duration.ofMillis(150), () -> cluster.start(leader));
              });
          if (times > 1) {
            crashLeaders(cluster, times - 1);
          }
        });
  }

  @Test
  @DisplayName("§6 all peers are replaced, one after the other, and no committed entry is lost")
  void replacesAll() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("before"), 3);
          proposeInBackground(cluster, 300);
          var next = 4;
          for (var old : PeerId.setOf("p1", "p2", "p3")) {
            var fresh = PeerId.of("p" + next++);
            cluster.join(fresh);
            cluster.admin().changeMembership(change -> change.add(fresh).remove(old));
            cluster.crash(old);
          }
          assertThat(voters(cluster)).isEqualTo(PeerId.setOf("p4", "p5", "p6"));
          cluster.replicate(new Mark("after"), 3);
          assertThat(cluster.applied(P4)).contains(new Mark("before"), new Mark("after"));
        });
  }

  @Test
  @DisplayName("a leader that removes itself is replaced, and starts no election afterwards")
  void leaderRemoved() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var old = cluster.awaitLeader();
          cluster.admin().removePeers(Set.of(old));
          cluster.replicate(new Mark("after"), 2);
          var next = cluster.awaitLeader();
          assertThat(next).isNotEqualTo(old);
          runMillis(cluster, 500);
          assertThat(status(cluster, old).isMember()).isFalse();
          var term = status(cluster, next).term();
          runMillis(cluster, 3_000);
          assertThat(status(cluster, old).role()).isEqualTo(RaftStatus.Role.FOLLOWER);
          assertThat(status(cluster, next).term()).isEqualTo(term);
        });
  }

  @Test
  @DisplayName(
      "thesis §4.2.1 a learner receives the log, and does not count towards a quorum until it is"
          + " promoted")
  void learnerCountsOnlyAfterPromotion() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("before"), 3);
          cluster.join(P4);
          cluster.admin().addLearners(Set.of(P4));
          cluster.replicate(new Mark("learned"), 4);
          var leader = cluster.awaitLeader();
          cluster.others(leader, P4).forEach(cluster::isolate);
          cluster.propose(leader, new Mark("uncommitted"));
          runMillis(cluster, 100);
          assertThat(cluster.appliedBy(new Mark("uncommitted"))).isZero();
          assertThat(status(cluster, P4).role()).isEqualTo(RaftStatus.Role.FOLLOWER);
          cluster.heal();
          cluster.admin().addVoters(Set.of(P4));
          assertThat(status(cluster, P4).isVoter()).isTrue();
          cluster.isolate(cluster.others(P4).get(0));
          cluster.replicate(new Mark("with its vote"), 3);
        });
  }

  @Test
  @DisplayName("a peer that was removed while it was isolated causes no election when it returns")
  void removedPeerReturns() {
    overSeeds(
        4,
        cluster -> {
          cluster.replicate(new Mark("before"), 4);
          var leader = cluster.awaitLeader();
          var removed = cluster.others(leader).get(0);
          cluster.isolate(removed);
          cluster.admin().removePeers(Set.of(removed));
          runMillis(cluster, 3_000);
          var currentLeader = cluster.awaitLeader();
          var term = status(cluster, currentLeader).term();
          cluster.heal(removed);
          runMillis(cluster, 3_000);
          assertThat(cluster.leader()).contains(currentLeader);
          assertThat(status(cluster, currentLeader).term()).isEqualTo(term);
        });
  }

  @Test
  @DisplayName("§6 no joint configuration remains after a leader has crashed during a change")
  void leaderCrashesDuringChange() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("before"), 3);
          cluster.join(P4);
          cluster.join(P5);
          var leader = cluster.awaitLeader();
          var members = cluster.members().orElseThrow();
          cluster.admin().change(leader, members.change().add(P4).add(P5).remove(leader));
          awaitJointConfiguration(cluster);
          cluster.runFor(Duration.ofNanos(cluster.random().nextInt(2_000_000)));
          cluster.crash(leader);
          cluster.await(
              "no member is in a joint configuration",
              () ->
                  cluster.leader().isPresent()
                      && cluster.runningMembers().stream()
                          .noneMatch(id -> hasJointConfiguration(cluster, id)));
          cluster.replicate(new Mark("after"), 2);
        });
  }

  @Test
  @DisplayName(
      "thesis §4.2.1 a change with an unreachable new voter is refused, and blocks no commands"
          + " meanwhile")
  void unreachableVoter() {
    overSeeds(
        1,
        cluster -> {
          cluster.replicate(new Mark("before"), 1);
          var leader = cluster.awaitLeader();
          var members = cluster.members().orElseThrow();
          var change = cluster.admin().change(leader, members.change().add("p9"));
          cluster.replicate(new Mark("meanwhile"), 1);
          assertThat(change.get()).isEmpty();
          cluster.await(
              "a refusal", CATCH_UP_TIMEOUT.plusSeconds(5), () -> change.get().isPresent());
          assertThat(change.get().orElseThrow().getError())
              .isInstanceOfSatisfying(
                  ChangeRefused.class,
                  refused ->
                      assertThat(refused.reason()).isEqualTo(ChangeRefused.Reason.TIMED_OUT));
          assertThat(cluster.members().orElseThrow().version()).isEqualTo(members.version());
          cluster.replicate(new Mark("after"), 1);
        });
  }

  @Test
  @DisplayName(
      "a peer that returns with an empty disk does not count towards a quorum until it is added"
          + " again")
  void lostDisk() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("before"), 3);
          runMillis(cluster, 200);
          var leader = cluster.awaitLeader();
          var lost = cluster.others(leader).get(0);
          cluster.loseDisk(lost);
          cluster.start(lost);
          cluster.await(
              "the peer reports an incarnation mismatch",
              () -> cluster.status(lost).map(RaftStatus::incarnationMismatch).orElse(false));
          cluster.replicate(new Mark("without it"), 2);
          assertThat(cluster.applied(lost)).isEmpty();

          cluster.crash(cluster.others(leader, lost).get(0));
          cluster.propose(cluster.lastLeader().orElseThrow(), new Mark("with its reply only"));
          runMillis(cluster, 2_000);
          assertThat(cluster.appliedBy(new Mark("with its reply only"))).isZero();
          cluster.start(cluster.others(leader, lost).get(0));

          cluster.awaitLeader();
          cluster.admin().removePeers(Set.of(lost));
          cluster.admin().addLearners(Set.of(lost));
          cluster.admin().addVoters(Set.of(lost));
          cluster.await(
              "the peer is a member again", () -> !status(cluster, lost).incarnationMismatch());
          cluster.replicate(new Mark("after"), 3);
        });
  }

  @Test
  @DisplayName("a committed entry survives the loss of one of the disks that have it")
  void committedEntrySurvivesLostDisk() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("before"), 3);
          runMillis(cluster, 200);
          var leader = cluster.awaitLeader();
          var lagging = cluster.others(leader).get(0);
          var holder = cluster.others(leader, lagging).get(0);
          cluster.isolate(lagging);
          cluster.replicate(new Mark("on two disks"), 2);
          cluster.isolate(leader);
          cluster.loseDisk(holder);
          cluster.start(holder);
          cluster.heal(lagging);
          runMillis(cluster, 3_000);
          cluster.heal(leader);
          cluster.awaitLeader();
          cluster.replicate(new Mark("after"), 2);
          assertThat(cluster.applied(cluster.awaitLeader())).contains(new Mark("on two disks"));
        });
  }

  @Test
  @DisplayName(
      "thesis §4.2.1 a change with an unreachable new voter is refused, also during compactions")
  void unreachableVoterDuringCompactions() {
    Simulation.of(CountingStateMachine::new)
        .peers(3)
        .settings("snapshots { min-entries = 50, max-entries = 50, keep-size = 800 KiB }")
        .overSeeds(
            3,
            cluster -> {
              addLearnerAndCrashIt(cluster);
              proposeInBackground(cluster, 2_000);
              var change = requestPromotionOfP4(cluster);
              cluster.await(
                  "the change is refused",
                  CATCH_UP_TIMEOUT.plusSeconds(1),
                  () -> isRefused(change));
            });
  }

  @Test
  @DisplayName(
      "thesis §4.2.1 a change is refused if its new voter loses its disk, and the peer can be added"
          + " again")
  void learnerLosesItsDisk() {
    overSeeds(
        3,
        cluster -> {
          addLearnerAndCrashIt(cluster);
          var change = requestPromotionOfP4(cluster);
          cluster.loseDisk(P4);
          cluster.start(P4);
          cluster.await("the change is refused", Duration.ofSeconds(1), () -> isRefused(change));
          cluster.admin().addVoters(PeerId.setOf("p4"));
        });
  }

  /** Adds p4 as a learner, and crashes it when it has caught up. */
  private static void addLearnerAndCrashIt(Cluster cluster) {
    cluster.replicate(new Mark("before"), 3);
    cluster.join(P4);
    cluster.admin().addLearners(PeerId.setOf("p4"));
    cluster.replicate(new Mark("learned"), 4);
    cluster.crash(P4);
  }

  private static Supplier<Optional<StatusReply<VersionedConfiguration>>> requestPromotionOfP4(
      Cluster cluster) {
    var leader = cluster.awaitLeader();
    return cluster.admin().change(leader, status(cluster, leader).configuration().change().add(P4));
  }

  private static boolean isRefused(Supplier<Optional<StatusReply<VersionedConfiguration>>> change) {
    return change.get().filter(reply -> reply.getError() instanceof ChangeRefused).isPresent();
  }

  @Test
  @DisplayName("a group elects a leader although a promoted learner does not know of its promotion")
  void learnerUnawareOfPromotion() {
    overSeeds(
        1,
        cluster -> {
          cluster.replicate(new Mark("before"), 1);
          cluster.join(P4);
          cluster.join(P5);
          cluster.admin().addLearners(Set.of(P4, P5));
          cluster.replicate(new Mark("learned"), 3);
          cluster.admin().change(P1, cluster.members().orElseThrow().change().add(P4).add(P5));
          // Only one learner receives the new configuration before the leader crashes.
          awaitJointConfiguration(cluster);
          cluster.network().cut(P1, P5);
          runMillis(cluster, 20);
          cluster.crash(P1);
          runMillis(cluster, 50);
          cluster.start(P1);
          cluster.heal();
          cluster.awaitLeader();
          cluster.replicate(new Mark("after"), 3);
        });
  }
}
