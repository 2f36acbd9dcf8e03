package io.pekkoraft.internal.core.raft.rules.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.MembershipChange;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Checks the rules of membership changes exhaustively, for all configurations of three to five
 * peers.
 */
@FullTier
class EveryConfigurationTest {
  // Each configuration and each change is encoded as a number with one digit for each peer.

  /** The number of states of a peer: none, voter, learner. */
  private static final int STATES = 3;

  /** The number of changes to a peer: none, add as a voter, make a learner, remove. */
  private static final int CHANGES = 4;

  /** The number of match indexes that a peer can have in this test: 0 to 3. */
  private static final int MATCH_INDEXES = 4;

  private static final int VOTER = 1;
  private static final int LEARNER = 2;
  private static final int REMOVED = 3;

  /**
   * The peers whose digit equals {@code digit}. Peer i has the i-th digit of {@code number},
   * written in {@code base}.
   */
  private static SortedSet<PeerId> peersWithDigit(int digit, int base, int number, int peerCount) {
    var found = new TreeSet<PeerId>();
    for (var i = 0; i < peerCount; i++) {
      if (digit(i, base, number) == digit) {
        found.add(PeerId.of("p" + i));
      }
    }
    return found;
  }

  private static int digit(int i, int base, int number) {
    return number / (int) Math.pow(base, i) % base;
  }

  private static List<Configuration> nonJointConfigurations(int peerCount) {
    var all = new ArrayList<Configuration>();
    for (var number = 0; number < Math.pow(STATES, peerCount); number++) {
      var voters = peersWithDigit(VOTER, STATES, number, peerCount);
      if (!voters.isEmpty()) {
        var learners = peersWithDigit(LEARNER, STATES, number, peerCount);
        all.add(Configuration.of(voters).withLearners(learners));
      }
    }
    return all;
  }

  private static List<MembershipChange> changes(int peerCount) {
    var all = new ArrayList<MembershipChange>();
    for (var number = 0; number < Math.pow(CHANGES, peerCount); number++) {
      all.add(
          new MembershipChange(
              peersWithDigit(VOTER, CHANGES, number, peerCount),
              peersWithDigit(REMOVED, CHANGES, number, peerCount),
              peersWithDigit(LEARNER, CHANGES, number, peerCount),
              LogIndex.ZERO));
    }
    return all;
  }

  /**
   * For each set of peers, whether it is a quorum. An array index encodes a set: bit i stands for
   * peer i.
   */
  private static boolean[] quorums(Configuration configuration, int peerCount) {
    var quorums = new boolean[1 << peerCount];
    for (var set = 0; set < quorums.length; set++) {
      quorums[set] = configuration.isQuorum(peersWithDigit(1, 2, set, peerCount));
    }
    return quorums;
  }

  /**
   * Whether a quorum of one configuration and a quorum of the other have no peer in common. Every
   * superset of a quorum is a quorum, so it is enough to compare each set with its complement.
   */
  private static boolean haveDisjointQuorums(boolean[] first, boolean[] second) {
    return IntStream.range(0, first.length)
        .anyMatch(set -> first[set] && second[first.length - 1 - set]);
  }

  @Test
  @DisplayName("§6 quorums of consecutive configurations overlap")
  void quorumsOverlap() {
    var peerCount = 5;
    var votersOnly =
        nonJointConfigurations(peerCount).stream()
            .filter(configuration -> configuration.learners().isEmpty())
            .toList();
    assertThat(votersOnly).as("non-empty subsets of five peers").hasSize(31);

    var unsafeWithoutJoint = 0;
    for (var old : votersOnly) {
      var oldQuorums = quorums(old, peerCount);
      for (var next : votersOnly) {
        if (next.equals(old)) {
          continue;
        }
        var joint = Configuration.of(next.voters()).withOutgoing(old.voters());
        var jointQuorums = quorums(joint, peerCount);
        var nextQuorums = quorums(next, peerCount);
        for (var other : List.of(oldQuorums, jointQuorums, nextQuorums)) {
          assertThat(haveDisjointQuorums(jointQuorums, other))
              .as("disjoint quorums of %s and itself, %s or %s", joint, old, next)
              .isFalse();
        }

        assertThat(joint.mayFollow(old)).as("%s may follow %s", joint, old).isTrue();
        assertThat(next.mayFollow(joint)).as("%s may follow %s", next, joint).isTrue();
        assertThat(next.mayFollow(old)).as("%s may follow %s", next, old).isFalse();
        unsafeWithoutJoint += haveDisjointQuorums(oldQuorums, nextQuorums) ? 1 : 0;
      }
    }
    assertThat(unsafeWithoutJoint)
        .as("changes that are unsafe without a joint configuration")
        .isPositive();
  }

  @Test
  @DisplayName("§6 configurations that may follow each other never allow two disjoint quorums")
  void mayFollowImpliesOverlap() {
    var peerCount = 3;
    var all = new ArrayList<>(nonJointConfigurations(peerCount));
    for (var old : nonJointConfigurations(peerCount)) {
      for (var next : nonJointConfigurations(peerCount)) {
        all.add(
            Configuration.of(next.voters())
                .withOutgoing(old.voters())
                .withLearners(next.learners()));
      }
    }
    var quorums = all.stream().map(configuration -> quorums(configuration, peerCount)).toList();
    for (var i = 0; i < all.size(); i++) {
      for (var j = 0; j < all.size(); j++) {
        if (all.get(j).mayFollow(all.get(i))
            && haveDisjointQuorums(quorums.get(i), quorums.get(j))) {
          throw new AssertionError(
              all.get(j) + " may follow " + all.get(i) + ", but they have disjoint quorums");
        }
      }
    }
  }

  @Test
  @DisplayName(
      "every change either reaches the requested configuration by legal steps or is refused")
  void everyChange() {
    var peerCount = 4;
    var configurations = nonJointConfigurations(peerCount);
    var changes = changes(peerCount);
    var accepted = 0;
    for (var before : configurations) {
      var copy =
          Configuration.of(before.voters())
              .withOutgoing(before.outgoing())
              .withLearners(before.learners());
      for (var change : changes) {
        try {
          assertReached(before, change, before.changedBy(change), peerCount);
          assertThat(isPossible(before, change)).as("%s %s", before, change).isTrue();
          accepted++;
        } catch (ChangeRefused refused) {
          assertThat(isPossible(before, change)).as("%s %s", before, change).isFalse();
        }
      }
      assertThat(before).isEqualTo(copy);
    }

    assertThat(accepted).isPositive();
  }

  private static boolean isPossible(Configuration before, MembershipChange change) {
    var voters = new TreeSet<>(before.voters());
    voters.addAll(change.addedVoters());
    voters.removeAll(change.removed());
    voters.removeAll(change.addedLearners());
    return !(change.addedVoters().isEmpty()
            && change.removed().isEmpty()
            && change.addedLearners().isEmpty())
        && change.addedVoters().stream().noneMatch(before::isVoter)
        && change.addedLearners().stream().noneMatch(before::isLearner)
        && change.removed().stream().allMatch(before::contains)
        && !voters.isEmpty();
  }

  private static void assertReached(
      Configuration before, MembershipChange change, Configuration next, int peerCount) {
    assertThat(next.mayFollow(before)).as("%s may follow %s", next, before).isTrue();
    var after = next.isJoint() ? next.leaveJoint() : next;
    assertThat(next.isJoint())
        .as("%s %s", before, change)
        .isNotEqualTo(after.voters().equals(before.voters()));
    assertThat(after.mayFollow(next)).as("%s may follow %s", after, next).isTrue();
    for (var i = 0; i < peerCount; i++) {
      var peer = PeerId.of("p" + i);
      if (change.addedVoters().contains(peer)) {
        assertThat(after.isVoter(peer) && next.isVoter(peer)).as("%s %s", before, change).isTrue();
      } else if (change.addedLearners().contains(peer)) {
        assertThat(after.isLearner(peer)).as("%s %s", before, change).isTrue();
      } else if (change.removed().contains(peer)) {
        assertThat(after.contains(peer)).as("%s %s", before, change).isFalse();
      } else {
        assertThat(after.isVoter(peer)).as("%s %s", before, change).isEqualTo(before.isVoter(peer));
        assertThat(after.isLearner(peer))
            .as("%s %s", before, change)
            .isEqualTo(before.isLearner(peer));
      }
    }
  }

  @Test
  @DisplayName("quorumMatch returns the highest index that a quorum has stored")
  void quorumMatch() {
    var peerCount = 3;
    for (var old : nonJointConfigurations(peerCount)) {
      for (var next : nonJointConfigurations(peerCount)) {
        var joint =
            Configuration.of(next.voters())
                .withOutgoing(old.voters())
                .withLearners(next.learners());
        for (var number = 0; number < Math.pow(MATCH_INDEXES, peerCount); number++) {
          var stored = number;
          var matched =
              joint.quorumMatch(peer ->
                  LogIndex.of(
                      digit(Integer.parseInt(peer.value().substring(1)), MATCH_INDEXES, stored)));
          assertThat(matched.value())
              .as("%s, match indexes %s", joint, Integer.toString(stored, MATCH_INDEXES))
              .isEqualTo(highestOnAQuorum(joint, stored, peerCount));
        }
      }
    }
  }

  private static long highestOnAQuorum(Configuration configuration, int stored, int peerCount) {
    for (var index = MATCH_INDEXES - 1; index > 0; index--) {
      var holders = new TreeSet<PeerId>();
      for (var digit = index; digit < MATCH_INDEXES; digit++) {
        holders.addAll(peersWithDigit(digit, MATCH_INDEXES, stored, peerCount));
      }
      if (configuration.isQuorum(holders)) {
        return index;
      }
    }
    return 0;
  }
}
