package io.pekkoraft.internal.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Configuration;
import io.pekkoraft.LogIndex;
import io.pekkoraft.MembershipChange;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Checks the rules of configurations for all configurations of a few peers. */
class EveryConfigurationTest {
  // Each configuration and each change is encoded as a number with one digit for each peer.

  /** The number of states of a peer: none, voter, learner. */
  private static final int STATES = 3;

  /** The number of changes to a peer: none, add as a voter, make a learner, remove. */
  private static final int CHANGES = 4;

  private static final int VOTER = 1;
  private static final int LEARNER = 2;
  private static final int REMOVED = 3;

  /** The peers whose digit in {@code number}, with this base, is {@code digit}. */
  private static SortedSet<PeerId> peersWithDigit(int digit, int base, int number, int peers) {
    var found = new TreeSet<PeerId>();
    for (var i = 0; i < peers; i++) {
      if (digit(i, base, number) == digit) {
        found.add(PeerId.of("p" + i));
      }
    }
    return found;
  }

  private static int digit(int i, int base, int number) {
    return number / (int) Math.pow(base, i) % base;
  }

  private static List<Configuration> simple(int peers) {
    var all = new ArrayList<Configuration>();
    for (var number = 0; number < Math.pow(STATES, peers); number++) {
      var voters = peersWithDigit(VOTER, STATES, number, peers);
      if (!voters.isEmpty()) {
        var learners = peersWithDigit(LEARNER, STATES, number, peers);
        all.add(Configuration.of(voters).withLearners(learners));
      }
    }
    return all;
  }

  private static List<MembershipChange> changes(int peers) {
    var all = new ArrayList<MembershipChange>();
    for (var number = 0; number < Math.pow(CHANGES, peers); number++) {
      all.add(
          new MembershipChange(
              peersWithDigit(VOTER, CHANGES, number, peers),
              peersWithDigit(REMOVED, CHANGES, number, peers),
              peersWithDigit(LEARNER, CHANGES, number, peers),
              LogIndex.ZERO));
    }
    return all;
  }

  /** Whether each set of peers is a majority; the bits of an index are the peers of the set. */
  private static boolean[] majorities(Configuration configuration, int peers) {
    var majorities = new boolean[1 << peers];
    for (var set = 0; set < majorities.length; set++) {
      majorities[set] = configuration.isMajority(peersWithDigit(1, 2, set, peers));
    }
    return majorities;
  }

  /**
   * Whether a majority of one configuration and a majority of the other have no peer in common.
   * Every superset of a majority is a majority, so it is enough to compare each set with its
   * complement.
   */
  private static boolean haveDisjointMajorities(boolean[] first, boolean[] second) {
    return IntStream.range(0, first.length)
        .anyMatch(set -> first[set] && second[first.length - 1 - set]);
  }

  @Test
  @DisplayName("§6 majorities of consecutive configurations overlap")
  void majoritiesOverlap() {
    var peers = 5;
    var simple =
        simple(peers).stream().filter(configuration -> configuration.learners().isEmpty()).toList();
    assertThat(simple).hasSize(31);

    var unsafeWithoutJoint = 0;
    for (var old : simple) {
      var oldMajorities = majorities(old, peers);
      for (var next : simple) {
        if (next.equals(old)) {
          continue;
        }
        var joint = Configuration.of(next.voters()).withOutgoing(old.voters());
        var jointMajorities = majorities(joint, peers);
        var nextMajorities = majorities(next, peers);
        for (var other : List.of(oldMajorities, jointMajorities, nextMajorities)) {
          assertThat(haveDisjointMajorities(jointMajorities, other))
              .as("disjoint majorities of %s and itself, %s or %s", joint, old, next)
              .isFalse();
        }

        assertThat(joint.mayFollow(old)).as("%s may follow %s", joint, old).isTrue();
        assertThat(next.mayFollow(joint)).as("%s may follow %s", next, joint).isTrue();
        assertThat(next.mayFollow(old)).as("%s may follow %s", next, old).isFalse();
        unsafeWithoutJoint += haveDisjointMajorities(oldMajorities, nextMajorities) ? 1 : 0;
      }
    }
    assertThat(unsafeWithoutJoint)
        .as("changes that are unsafe without a joint configuration")
        .isPositive();
  }

  @Test
  @DisplayName("§6 configurations that may follow each other never allow two disjoint majorities")
  void successors() {
    var peers = 3;
    var all = new ArrayList<>(simple(peers));
    for (var old : simple(peers)) {
      for (var next : simple(peers)) {
        all.add(
            Configuration.of(next.voters())
                .withOutgoing(old.voters())
                .withLearners(next.learners()));
      }
    }
    var majorities = all.stream().map(configuration -> majorities(configuration, peers)).toList();
    for (var i = 0; i < all.size(); i++) {
      for (var j = 0; j < all.size(); j++) {
        if (all.get(j).mayFollow(all.get(i))
            && haveDisjointMajorities(majorities.get(i), majorities.get(j))) {
          throw new AssertionError(
              all.get(j) + " may follow " + all.get(i) + ", but they have disjoint majorities");
        }
      }
    }
  }

  @Test
  @DisplayName(
      "every change either reaches the requested configuration by legal steps or has no effect")
  void changes() {
    var peers = 4;
    var configurations = simple(peers);
    var changes = changes(peers);
    var accepted = 0;
    for (var before : configurations) {
      var copy =
          Configuration.of(before.voters())
              .withOutgoing(before.outgoing())
              .withLearners(before.learners());
      for (var change : changes) {
        try {
          assertReached(before, change, before.changedBy(change));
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
    voters.addAll(change.voters());
    voters.removeAll(change.removed());
    voters.removeAll(change.learners());
    return !(change.voters().isEmpty() && change.removed().isEmpty() && change.learners().isEmpty())
        && change.voters().stream().noneMatch(before::isVoter)
        && change.learners().stream().noneMatch(before::isLearner)
        && change.removed().stream().allMatch(before::contains)
        && !voters.isEmpty();
  }

  private static void assertReached(
      Configuration before, MembershipChange change, Configuration next) {
    assertThat(next.mayFollow(before)).as("%s may follow %s", next, before).isTrue();
    var after = next.isJoint() ? next.leaveJoint() : next;
    assertThat(next.isJoint())
        .as("%s %s", before, change)
        .isNotEqualTo(after.voters().equals(before.voters()));
    assertThat(after.mayFollow(next)).as("%s may follow %s", after, next).isTrue();
    for (var i = 0; i < 4; i++) {
      var peer = PeerId.of("p" + i);
      if (change.voters().contains(peer)) {
        assertThat(after.isVoter(peer) && next.isVoter(peer)).as("%s %s", before, change).isTrue();
      } else if (change.learners().contains(peer)) {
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
  @DisplayName("the majority match is the highest index that a majority has")
  void matchedIsAMajority() {
    var peers = 3;
    for (var old : simple(peers)) {
      for (var next : simple(peers)) {
        var joint =
            Configuration.of(next.voters())
                .withOutgoing(old.voters())
                .withLearners(next.learners());
        for (var number = 0; number < Math.pow(4, peers); number++) {
          var stored = number;
          var matched =
              joint.majorityMatch(
                  peer ->
                      LogIndex.of(digit(Integer.parseInt(peer.value().substring(1)), 4, stored)));
          assertThat(matched.value())
              .as("%s, match indexes %s", joint, Integer.toString(stored, 4))
              .isEqualTo(highestOnAMajority(joint, stored, peers));
        }
      }
    }
  }

  private static long highestOnAMajority(Configuration configuration, int stored, int peers) {
    for (var index = 3; index > 0; index--) {
      var holders = new TreeSet<PeerId>();
      for (var digit = index; digit <= 3; digit++) {
        holders.addAll(peersWithDigit(digit, 4, stored, peers));
      }
      if (configuration.isMajority(holders)) {
        return index;
      }
    }
    return 0;
  }
}
