package io.pekkoraft.admin;

import static io.pekkoraft.PeerId.setOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ConfigurationTest {
  private static final Incarnation FIRST_INCARNATION = Incarnation.of(1);
  private static final Incarnation SECOND_INCARNATION = Incarnation.of(2);

  private static final PeerId A = PeerId.of("a");
  private static final PeerId B = PeerId.of("b");
  private static final PeerId C = PeerId.of("c");
  private static final PeerId D = PeerId.of("d");

  /** Changes from the voters a, b, x to a, c, d; b becomes a learner, and x is removed. */
  private static final Configuration JOINT =
      Configuration.of(setOf("a", "c", "d"))
          .withOutgoing(setOf("a", "b", "x"))
          .withLearners(setOf("b", "e"));

  @Test
  @DisplayName("the description lists the voters and learners, but not their incarnations")
  void description() {
    var known = Configuration.of(setOf("a", "b")).withIncarnations(Map.of(A, FIRST_INCARNATION));
    assertThat(known.description()).isEqualTo("voters [a, b]");
    assertThat(JOINT.description())
        .isEqualTo("voters [a, c, d], outgoing voters [a, b, x], learners [b, e]");
  }

  @Test
  @DisplayName(
      "the log is replicated to all voters, including those that are being removed, and to"
          + " learners")
  void replicationTargets() {
    assertThat(JOINT.peers()).containsExactlyElementsOf(setOf("a", "b", "c", "d", "e", "x"));
    assertThat(JOINT.peersExcept(C)).containsExactlyElementsOf(setOf("a", "b", "d", "e", "x"));
    assertThat(JOINT.contains(PeerId.of("e"))).isTrue();
    assertThat(JOINT.contains(PeerId.of("f"))).isFalse();
  }

  @Test
  @DisplayName("thesis §4.2.1 learners do not count towards a quorum")
  void learners() {
    var configuration = Configuration.of(setOf("a", "b", "c")).withLearners(setOf("d", "e"));
    assertThat(configuration.isQuorum(setOf("a", "d", "e"))).isFalse();
    assertThat(configuration.isQuorum(setOf("a", "b"))).isTrue();
    assertThat(configuration.isVoter(D)).isFalse();
    assertThat(configuration.isLearner(D)).isTrue();
  }

  @Test
  @DisplayName(
      "§6 a joint configuration needs a majority of the old voters and a majority of the new"
          + " voters")
  void jointQuorum() {
    assertThat(JOINT.isQuorum(setOf("a", "c", "d"))).isFalse();
    assertThat(JOINT.isQuorum(setOf("a", "b"))).isFalse();
    assertThat(JOINT.isQuorum(setOf("b", "c", "d"))).isFalse();
    assertThat(JOINT.isQuorum(setOf("b", "c", "d", "x"))).isTrue();
    assertThat(JOINT.isQuorum(setOf("a", "b", "c"))).isTrue();
  }

  @Test
  @DisplayName(
      "§6 the match index of a joint configuration is the highest index that majorities of the old"
          + " and of the new voters have")
  void jointMatch() {
    var indexes = Map.of(PeerId.of("x"), 1, A, 9, B, 3, C, 7, D, 5);
    Function<PeerId, LogIndex> matched = peer -> LogIndex.of(indexes.get(peer));
    assertThat(JOINT.quorumMatch(matched)).isEqualTo(LogIndex.of(3));
    assertThat(JOINT.leaveJoint().quorumMatch(matched)).isEqualTo(LogIndex.of(7));
  }

  @Test
  @DisplayName("a voter that becomes a learner votes until the joint configuration is left")
  void demoted() {
    assertThat(JOINT.isVoter(B)).isTrue();
    assertThat(JOINT.isLearner(B)).isFalse();
    assertThat(JOINT.allVoters()).containsExactlyElementsOf(setOf("a", "b", "c", "d", "x"));
    var after = JOINT.leaveJoint();
    assertThat(after)
        .isEqualTo(Configuration.of(setOf("a", "c", "d")).withLearners(setOf("b", "e")));
    assertThat(after.isVoter(B)).isFalse();
    assertThat(after.isLearner(B)).isTrue();
  }

  @Test
  @DisplayName("only a joint configuration can be left")
  void leaveNonJoint() {
    var nonJoint = JOINT.leaveJoint();
    assertThatThrownBy(nonJoint::leaveJoint).isInstanceOf(IllegalStateException.class);
  }

  @Test
  @DisplayName(
      "§6 a joint configuration can be followed only by the configuration of its new voters")
  void afterJoint() {
    var otherJoint =
        Configuration.of(JOINT.voters())
            .withOutgoing(setOf("a", "b"))
            .withLearners(JOINT.learners());
    assertThat(JOINT.leaveJoint().mayFollow(JOINT)).isTrue();
    assertThat(otherJoint.mayFollow(JOINT)).isFalse();
    assertThat(Configuration.of(JOINT.voters()).mayFollow(JOINT)).isFalse();
  }

  @Test
  @DisplayName("the empty configuration may precede a configuration, but never follows one")
  void emptyConfigurationComesFirst() {
    assertThat(Configuration.NONE.mayFollow(JOINT)).isFalse();
    assertThat(Configuration.NONE.mayFollow(JOINT.leaveJoint())).isFalse();
    assertThat(Configuration.NONE.mayFollow(Configuration.NONE)).isFalse();
    assertThat(JOINT.mayFollow(Configuration.NONE)).isTrue();
  }

  @Test
  @DisplayName("without a configuration there is no quorum")
  void emptyConfiguration() {
    assertThat(Configuration.NONE.peers()).isEmpty();
    assertThat(Configuration.NONE.isQuorum(setOf())).isFalse();
    assertThat(Configuration.NONE.isQuorum(setOf("a"))).isFalse();
  }

  @Test
  @DisplayName(
      "a group without a voter, with a peer that is both voter and learner, or with more than 64"
          + " peers is rejected")
  void invalidConfigurations() {
    assertThatThrownBy(() -> Configuration.of(List.of()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("at least one peer");
    assertThatThrownBy(() -> Configuration.NONE.withLearners(setOf("a")))
        .hasMessageContaining("at least one voter");
    assertThatThrownBy(() -> Configuration.of(setOf("a", "b")).withLearners(setOf("b")))
        .hasMessageContaining("both a voter and a learner");
    var names = new String[Configuration.MAX_PEERS + 1];
    Arrays.setAll(names, i -> "p" + i);
    assertThatThrownBy(() -> Configuration.of(setOf(names))).hasMessageContaining("at most 64");
  }

  @Test
  @DisplayName("a configuration records incarnations only for its peers, and never changes them")
  void incarnations() {
    var abc = Configuration.of(setOf("a", "b", "c"));
    var known =
        abc.withIncarnations(Map.of(A, FIRST_INCARNATION, PeerId.of("z"), FIRST_INCARNATION));
    assertThat(known.incarnationOf(A)).contains(FIRST_INCARNATION);
    assertThat(known.incarnations()).doesNotContainKey(PeerId.of("z"));
    assertThat(known.allows(A, SECOND_INCARNATION)).isFalse();
    assertThat(known.allows(B, SECOND_INCARNATION)).isTrue();
    assertThat(known.withIncarnations(Map.of(A, SECOND_INCARNATION))).isEqualTo(known);
    assertThat(known.mayFollow(abc)).isTrue();
    assertThat(abc.mayFollow(known)).isFalse();
    assertThat(abc.withIncarnations(Map.of(A, SECOND_INCARNATION)).mayFollow(known)).isFalse();
  }

  @Test
  @DisplayName(
      "the incarnation of a removed peer is forgotten when the joint configuration is left")
  void removedIncarnation() {
    var known =
        Configuration.of(setOf("a", "b", "c")).withIncarnations(Map.of(A, FIRST_INCARNATION));
    var joint = known.changedBy(VersionedConfiguration.initial(known).change().remove(A));
    assertThat(joint.incarnationOf(A)).contains(FIRST_INCARNATION);
    assertThat(joint.mayFollow(known)).isTrue();
    assertThat(joint.leaveJoint().incarnationOf(A)).isEmpty();
    assertThat(joint.leaveJoint().mayFollow(joint)).isTrue();
  }
}
