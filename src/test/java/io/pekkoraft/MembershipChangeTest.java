package io.pekkoraft;

import static io.pekkoraft.PeerId.setOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.ChangeRefused.Reason;
import java.util.Arrays;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MembershipChangeTest {
  private static final Configuration ABC_D =
      Configuration.of(setOf("a", "b", "c")).withLearners(setOf("d"));

  /** A change without peers. */
  private static final MembershipChange CHANGE = VersionedConfiguration.bootstrap(ABC_D).change();

  private static void refuses(Configuration configuration, MembershipChange change, Reason reason) {
    assertThatThrownBy(() -> configuration.changedBy(change))
        .isInstanceOfSatisfying(
            ChangeRefused.class, refused -> assertThat(refused.reason()).isEqualTo(reason));
  }

  @Test
  @DisplayName("a change names the version of the configuration on which it is based")
  void built() {
    var members = new VersionedConfiguration(LogIndex.of(7), ABC_D);
    assertThat(members.change().add("d").add("e").remove("a").addLearner("b").addLearner("f"))
        .isEqualTo(
            new MembershipChange(setOf("d", "e"), setOf("a"), setOf("b", "f"), LogIndex.of(7)));
  }

  @Test
  @DisplayName("§6 a change of voters leads through a joint configuration")
  void otherVoters() {
    var joint =
        ABC_D.changedBy(CHANGE.add("d").add("e").remove("a").addLearner("b").addLearner("f"));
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
  void onlyLearners() {
    assertThat(ABC_D.changedBy(CHANGE.remove("d").addLearner("e")))
        .isEqualTo(Configuration.of(setOf("a", "b", "c")).withLearners(setOf("e")));
  }

  @Test
  @DisplayName("a change during another one is refused")
  void inProgress() {
    var joint = ABC_D.changedBy(CHANGE.add("e"));
    refuses(joint, CHANGE.add("f"), Reason.IN_PROGRESS);
  }

  @Test
  @DisplayName("an impossible change is refused with the reason")
  void refused() {
    refuses(ABC_D, CHANGE, Reason.MALFORMED);
    refuses(ABC_D, CHANGE.add("e").addLearner("e"), Reason.MALFORMED);
    refuses(ABC_D, CHANGE.add("a").remove("a"), Reason.MALFORMED);
    refuses(ABC_D, CHANGE.remove("e"), Reason.NO_SUCH_PEER);
    refuses(ABC_D, CHANGE.add("e").add("a"), Reason.ALREADY_MEMBER);
    refuses(ABC_D, CHANGE.addLearner("d"), Reason.ALREADY_MEMBER);
    refuses(ABC_D, CHANGE.remove("a").remove("b").addLearner("c"), Reason.NO_VOTER_LEFT);
    assertThatThrownBy(() -> ABC_D.changedBy(CHANGE.remove("e")))
        .hasMessage("Peer e is not a member of the group.");
  }

  @Test
  @DisplayName("a change is refused if more than 64 peers would receive the log during the change")
  void tooMany() {
    var names = new String[Configuration.MAX_PEERS];
    Arrays.setAll(names, i -> "p" + i);
    var full = Configuration.of(setOf(names));
    refuses(full, CHANGE.addLearner("e"), Reason.TOO_MANY_PEERS);
    refuses(full, CHANGE.add("e").remove("p1"), Reason.TOO_MANY_PEERS);
    assertThat(full.changedBy(CHANGE.remove("p1")).isJoint()).isTrue();
  }

  @Test
  @DisplayName("a change needs an existing configuration")
  void none() {
    assertThatThrownBy(() -> Configuration.NONE.changedBy(CHANGE.add("a")))
        .isInstanceOf(IllegalStateException.class);
  }
}
