package io.pekkoraft.internal.core.raft.rules.membership;

import static io.pekkoraft.PeerId.setOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.ChangeRefused.Reason;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MembershipTest {
  private static final PeerId A = PeerId.of("a");
  private static final PeerId B = PeerId.of("b");
  private static final Configuration AB = Configuration.of(setOf("a", "b"));

  private static final Configuration AB_TO_B =
      Configuration.of(setOf("b")).withOutgoing(setOf("a", "b"));

  private static final Configuration ONLY_B = Configuration.of(setOf("b"));

  private final Membership membership = new Membership(VersionedConfiguration.initial(AB));

  private static LogIndex index(long value) {
    return LogIndex.of(value);
  }

  private static MembershipChange removeA(long baseVersion) {
    return new MembershipChange(setOf(), setOf("a"), setOf(), index(baseVersion));
  }

  /** Asserts that a leader whose first own entry has index 10 refuses the change. */
  private void assertRefused(MembershipChange change, LogIndex committed, Reason reason) {
    var before = membership.at(membership.version());
    assertThatThrownBy(() -> membership.next(change, committed, index(10)))
        .isInstanceOfSatisfying(
            ChangeRefused.class, refused -> assertThat(refused.reason()).isEqualTo(reason));
    assertThat(membership.at(membership.version())).isEqualTo(before);
  }

  @Test
  @DisplayName("a configuration is in use from when it is appended until it is truncated")
  void inUse() {
    assertThat(membership.current()).isEqualTo(AB);
    assertThat(membership.version()).isEqualTo(LogIndex.ZERO);

    membership.appended(index(5), AB_TO_B);
    membership.appended(index(7), ONLY_B);
    assertThat(membership.current()).isEqualTo(ONLY_B);

    membership.truncatedFrom(index(8));
    assertThat(membership.version()).isEqualTo(index(7));

    membership.truncatedFrom(index(7));
    assertThat(membership.current()).isEqualTo(AB_TO_B);

    membership.truncatedFrom(index(1));
    assertThat(membership.current()).isEqualTo(AB);
  }

  @Test
  @DisplayName("compaction keeps the configuration that was in use at the compacted index")
  void compacted() {
    membership.appended(index(5), AB_TO_B);
    membership.appended(index(9), ONLY_B);
    assertThat(membership.at(index(4)).configuration()).isEqualTo(AB);
    assertThat(membership.at(index(8))).isEqualTo(new VersionedConfiguration(index(5), AB_TO_B));

    membership.compactedThrough(index(8));
    membership.compactedThrough(index(8)); // Repeating the compaction changes nothing.
    assertThat(membership.at(index(8)).configuration()).isEqualTo(AB_TO_B);
    assertThat(membership.current()).isEqualTo(ONLY_B);
    assertThatThrownBy(() -> membership.at(index(4))).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName("truncating the configuration that compaction has kept is a safety violation")
  void truncatedAfterCompaction() {
    membership.appended(index(5), AB_TO_B);
    membership.appended(index(9), ONLY_B);
    membership.compactedThrough(index(8));

    membership.truncatedFrom(index(9));
    assertThat(membership.version()).isEqualTo(index(5));
    assertThatThrownBy(() -> membership.truncatedFrom(index(5)))
        .isInstanceOf(SafetyViolation.class);
    assertThat(membership.version()).isEqualTo(index(5));
  }

  @Test
  @DisplayName("§7 a snapshot replaces the configuration and its version")
  void snapshotInstalled() {
    membership.appended(index(5), AB_TO_B);
    membership.installSnapshot(new VersionedConfiguration(index(40), ONLY_B));

    assertThat(membership.current()).isEqualTo(ONLY_B);
    assertThat(membership.version()).isEqualTo(index(40));
    assertThatThrownBy(() -> membership.at(index(39))).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName("a configuration that can't follow the previous one is a safety violation")
  void illegalNextConfiguration() {
    assertThatThrownBy(() -> membership.appended(index(5), ONLY_B))
        .isInstanceOf(SafetyViolation.class);
    assertThatThrownBy(() -> membership.appended(index(5), Configuration.NONE))
        .isInstanceOf(SafetyViolation.class);

    membership.appended(index(5), AB_TO_B);
    assertThatThrownBy(() -> membership.appended(index(6), AB)).isInstanceOf(SafetyViolation.class);
    assertThat(membership.current()).isEqualTo(AB_TO_B);
  }

  @Test
  @DisplayName("a configuration is rejected unless its index is after the current version")
  void indexNotAfterVersion() {
    membership.appended(index(5), AB_TO_B);

    assertThatThrownBy(() -> membership.appended(index(5), ONLY_B))
        .isInstanceOf(IllegalStateException.class);
    assertThat(membership.current()).isEqualTo(AB_TO_B);
  }

  @Test
  @DisplayName("a peer without a configuration accepts any first configuration")
  void newPeer() {
    var newPeer = new Membership(VersionedConfiguration.initial(Configuration.NONE));
    assertThat(newPeer.mayCampaign(A, LogIndex.ZERO)).isFalse();

    newPeer.appended(index(1), AB_TO_B);
    assertThat(newPeer.current()).isEqualTo(AB_TO_B);

    newPeer.truncatedFrom(index(1));
    assertThat(newPeer.current()).isEqualTo(Configuration.NONE);
  }

  @Test
  @DisplayName("no change begins before the leader has committed an entry of its own term")
  void notReady() {
    assertRefused(removeA(0), index(9), Reason.NOT_READY);
    assertThat(membership.next(removeA(0), index(10), index(10))).isEqualTo(AB_TO_B);
    assertThat(membership.current()).isEqualTo(AB);
  }

  @Test
  @DisplayName("no other change begins until the last configuration of a change is committed")
  void inProgress() {
    membership.appended(index(12), AB_TO_B);
    assertRefused(removeA(12), index(12), Reason.IN_PROGRESS);

    membership.appended(index(13), ONLY_B);
    var addA = new MembershipChange(setOf("a"), setOf(), setOf(), index(13));
    assertRefused(addA, index(12), Reason.IN_PROGRESS);
    assertThat(membership.next(addA, index(13), index(10)).voters()).isEqualTo(AB.voters());
  }

  @Test
  @DisplayName("a change that is not based on the current configuration is refused")
  void outdatedBaseVersion() {
    membership.appended(index(12), Configuration.of(AB.voters()).withLearners(setOf("c")));

    assertRefused(removeA(0), index(12), Reason.OUTDATED);
    assertRefused(removeA(13), index(12), Reason.OUTDATED);
    assertThat(membership.next(removeA(12), index(12), index(10)).isJoint()).isTrue();
  }

  @Test
  @DisplayName("§6 the new configuration is appended when the joint one is committed")
  void afterJoint() {
    assertThat(membership.afterJoint(index(9), index(1))).isEmpty();

    membership.appended(index(12), AB_TO_B);
    assertThat(membership.afterJoint(index(11), index(1))).isEmpty();
    assertThat(membership.afterJoint(index(12), index(1))).contains(ONLY_B);

    membership.appended(index(13), ONLY_B);
    assertThat(membership.afterJoint(index(13), index(1))).isEmpty();
  }

  @Test
  @DisplayName(
      "a new leader commits an entry of its own term before it appends the new configuration")
  void newLeader() {
    membership.appended(index(12), AB_TO_B);
    assertThat(membership.afterJoint(index(12), index(15))).isEmpty();
    assertThat(membership.afterJoint(index(15), index(15))).contains(ONLY_B);
  }

  @Test
  @DisplayName("a leader that removed itself steps down when the new configuration is committed")
  void removedLeader() {
    membership.appended(index(12), AB_TO_B);
    assertThat(membership.mustStepDown(A, index(12))).isFalse();

    membership.appended(index(13), ONLY_B);
    assertThat(membership.mustStepDown(A, index(12))).isFalse();
    assertThat(membership.mustStepDown(A, index(13))).isTrue();
    assertThat(membership.mustStepDown(B, index(13))).isFalse();
  }

  @Test
  @DisplayName("a leader that became a learner steps down when the new configuration is committed")
  void demotedLeader() {
    var joint = Configuration.of(setOf("b")).withOutgoing(setOf("a", "b")).withLearners(setOf("a"));
    membership.appended(index(12), joint);
    assertThat(membership.mustStepDown(A, index(12))).isFalse();

    membership.appended(index(13), joint.leaveJoint());
    assertThat(membership.mustStepDown(A, index(13))).isTrue();
    assertThat(membership.mayCampaign(A, index(13))).isFalse();
  }

  @Test
  @DisplayName(
      "thesis figure 4.6: a removed peer may become a candidate until it knows that its removal"
          + " is committed")
  void removedPeerMayCampaignUntilRemovalIsCommitted() {
    membership.appended(index(12), AB_TO_B);
    membership.appended(index(13), ONLY_B);

    assertThat(membership.mayCampaign(A, index(12))).isTrue();
    assertThat(membership.current().isQuorum(setOf("a"))).isFalse();
    assertThat(membership.mayCampaign(A, index(13))).isFalse();
    assertThat(membership.mayCampaign(B, index(13))).isTrue();
    assertThat(membership.mayCampaign(PeerId.of("c"), index(12))).isFalse();
  }

  @Test
  @DisplayName("a learner may not become a candidate until a configuration makes it a voter")
  void learnerDoesNotCampaign() {
    var learner = PeerId.of("c");
    var withLearner = Configuration.of(AB.voters()).withLearners(setOf("c"));
    membership.appended(index(3), withLearner);
    assertThat(membership.mayCampaign(learner, index(0))).isFalse();

    membership.appended(
        index(4), Configuration.of(setOf("a", "b", "c")).withOutgoing(setOf("a", "b")));
    assertThat(membership.mayCampaign(learner, index(0))).isTrue();
  }

  @Test
  @DisplayName(
      "after random appends, truncations and compactions, the configuration in use at each index is"
          + " the latest one up to that index")
  void randomLogs() {
    for (var seed = 0; seed < 200; seed++) {
      var random = new Random(seed);
      var tested = new Membership(VersionedConfiguration.initial(AB));
      var log = new TreeMap<LogIndex, Configuration>();
      log.put(LogIndex.ZERO, AB);
      var last = 0;
      var compacted = 0;
      for (var step = 0; step < 60; step++) {
        switch (random.nextInt(4)) {
          case 0, 1 -> {
            last += 1 + random.nextInt(3);
            var current = log.lastEntry().getValue();
            var next = current.isJoint() ? current.leaveJoint() : randomNext(current, random);
            tested.appended(index(last), next);
            log.put(index(last), next);
          }
          case 2 -> {
            var first = compacted + 1 + random.nextInt(last - compacted + 1);
            tested.truncatedFrom(index(first));
            log.tailMap(index(first), true).clear();
            last = first - 1;
          }
          default -> {
            compacted += random.nextInt(last - compacted + 1);
            tested.compactedThrough(index(compacted));
          }
        }

        assertThat(tested.latest()).as("seed %s", seed).isEqualTo(inUse(log, index(last)));
        for (var i = compacted; i <= last; i++) {
          assertThat(tested.at(index(i))).as("seed %s", seed).isEqualTo(inUse(log, index(i)));
        }
      }
    }
  }

  private static VersionedConfiguration inUse(TreeMap<LogIndex, Configuration> log, LogIndex at) {
    var latest = log.floorEntry(at);
    return new VersionedConfiguration(latest.getKey(), latest.getValue());
  }

  private static Configuration randomNext(Configuration current, Random random) {
    var voters = current.voters().size() == 1 ? AB.voters() : ONLY_B.voters();
    return random.nextBoolean()
        ? Configuration.of(voters).withOutgoing(current.voters())
        : Configuration.of(current.voters()).withLearners(setOf("l" + random.nextInt(3)));
  }
}
