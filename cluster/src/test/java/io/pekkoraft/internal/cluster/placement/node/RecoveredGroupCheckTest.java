package io.pekkoraft.internal.cluster.placement.node;

import static io.pekkoraft.internal.cluster.placement.node.RecoveredGroupCheck.mayEraseWithoutLeader;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.internal.cluster.placement.plan.RecoveryHistory.RecoveryGeneration;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests when {@link RecoveredGroupCheck} may erase a peer's data without waiting for the group to
 * have a leader. A loss-of-quorum recovery has given the group the new id 8. The peer is the target
 * of a replica move, and its journal does not belong to the group with that id.
 */
class RecoveredGroupCheckTest {
  private static final RecoveryGeneration ONLY_ON_FOUNDER = new RecoveryGeneration(8, 1);
  private static final RecoveryGeneration REPLICATED = new RecoveryGeneration(8, 0);
  private static final Incarnation INCARNATION = Incarnation.of(1);

  @Test
  @DisplayName("a peer that has never joined a group starts without a leader, also after a restart")
  void neverJoined() {
    assertThat(mayEraseWithoutLeader(Optional.empty(), ONLY_ON_FOUNDER)).isTrue();
    assertThat(mayEraseWithoutLeader(Optional.of(PeerIdentity.of(INCARNATION)), ONLY_ON_FOUNDER))
        .isTrue();
  }

  @Test
  @DisplayName("an outdated replica waits for a leader only until the group has completed a move")
  void outdatedReplica() {
    var outdated = Optional.of(new PeerIdentity(INCARNATION, GroupId.of(7), Configuration.NONE));

    assertThat(mayEraseWithoutLeader(outdated, ONLY_ON_FOUNDER)).isFalse();
    assertThat(mayEraseWithoutLeader(outdated, REPLICATED)).isTrue();
  }
}
