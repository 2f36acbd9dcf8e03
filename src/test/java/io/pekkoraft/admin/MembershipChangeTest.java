package io.pekkoraft.admin;

import static io.pekkoraft.PeerId.setOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.ChangeRefused.Reason;
import java.util.Arrays;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MembershipChangeTest {
  private static final Configuration VOTERS_ABC_LEARNER_D =
      Configuration.of(setOf("a", "b", "c")).withLearners(setOf("d"));

  private static final MembershipChange EMPTY_CHANGE =
      VersionedConfiguration.initial(VOTERS_ABC_LEARNER_D).change();

  private static void assertRefused(
      Configuration configuration, MembershipChange change, Reason reason) {
    assertThatThrownBy(() -> configuration.changedBy(change))
        .isInstanceOfSatisfying(
            ChangeRefused.class, refused -> assertThat(refused.reason()).isEqualTo(reason));
  }

  @Test
  @DisplayName("a change names the version of the configuration on which it is based")
  void carriesVersion() {
    var versioned = new VersionedConfiguration(LogIndex.of(7), VOTERS_ABC_LEARNER_D);
    assertThat(versioned.change().add("d").add("e").remove("a").addLearner("b").addLearner("f"))
        .isEqualTo(
            new MembershipChange(setOf("d", "e"), setOf("a"), setOf("b", "f"), LogIndex.of(7)));
  }

  @Test
  @DisplayName("§6 a change of voters goes through a joint configuration")
  void votersChange() {
    var joint =
        VOTERS_ABC_LEARNER_D.changedBy(
            EMPTY_CHANGE.add("d").add("e").remove("a").addLearner("b").addLearner("f"));
    assertThat(joint)
        .isEqualTo(
            Configuration.of(setOf("c", "d", "e"))
                .withOutgoing(setOf("a", "b", "c"))
                .withLearners(setOf("b", "f")));
    assertThat(joint.leaveJoint())
        .isEqualTo(Configuration.of(setOf("c", "d", "e")).withLearners(setOf("b", "f")));
  }

  @Test
  @DisplayName("thesis §4.2.1 a change of learners needs no joint configuration")
  void learnerChangeNeedsNoJointConfiguration() {
    assertThat(VOTERS_ABC_LEARNER_D.changedBy(EMPTY_CHANGE.remove("d").addLearner("e")))
        .isEqualTo(Configuration.of(setOf("a", "b", "c")).withLearners(setOf("e")));
  }

  @Test
  @DisplayName("a change is refused while another change is in progress")
  void inProgress() {
    var joint = VOTERS_ABC_LEARNER_D.changedBy(EMPTY_CHANGE.add("e"));
    assertRefused(joint, EMPTY_CHANGE.add("f"), Reason.IN_PROGRESS);
  }

  @Test
  @DisplayName("an impossible change is refused with the reason")
  void refused() {
    assertRefused(VOTERS_ABC_LEARNER_D, EMPTY_CHANGE, Reason.MALFORMED);
    assertRefused(VOTERS_ABC_LEARNER_D, EMPTY_CHANGE.add("e").addLearner("e"), Reason.MALFORMED);
    assertRefused(VOTERS_ABC_LEARNER_D, EMPTY_CHANGE.add("a").remove("a"), Reason.MALFORMED);
    assertRefused(VOTERS_ABC_LEARNER_D, EMPTY_CHANGE.remove("e"), Reason.NO_SUCH_PEER);
    assertRefused(VOTERS_ABC_LEARNER_D, EMPTY_CHANGE.add("e").add("a"), Reason.ALREADY_MEMBER);
    assertRefused(VOTERS_ABC_LEARNER_D, EMPTY_CHANGE.addLearner("d"), Reason.ALREADY_MEMBER);
    assertRefused(
        VOTERS_ABC_LEARNER_D,
        EMPTY_CHANGE.remove("a").remove("b").addLearner("c"),
        Reason.NO_VOTER_LEFT);
    assertThatThrownBy(() -> VOTERS_ABC_LEARNER_D.changedBy(EMPTY_CHANGE.remove("e")))
        .hasMessage("Peer e is not a member of the group.");
  }

  @Test
  @DisplayName("a change is refused if more than 64 peers would receive the log during the change")
  void tooMany() {
    var names = new String[Configuration.MAX_PEERS];
    Arrays.setAll(names, i -> "p" + i);
    var full = Configuration.of(setOf(names));
    assertRefused(full, EMPTY_CHANGE.addLearner("e"), Reason.TOO_MANY_PEERS);
    assertRefused(full, EMPTY_CHANGE.add("e").remove("p1"), Reason.TOO_MANY_PEERS);
    assertThat(full.changedBy(EMPTY_CHANGE.remove("p1")).isJoint()).isTrue();
  }

  @Test
  @DisplayName("a change needs an existing configuration")
  void emptyConfiguration() {
    assertThatThrownBy(() -> Configuration.NONE.changedBy(EMPTY_CHANGE.add("a")))
        .isInstanceOf(IllegalStateException.class);
  }
}
