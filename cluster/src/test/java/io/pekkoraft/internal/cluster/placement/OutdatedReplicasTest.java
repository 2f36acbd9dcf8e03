package io.pekkoraft.internal.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class OutdatedReplicasTest {
  private static Optional<PeerIdentity> peerOf(GroupId group) {
    return Optional.of(new PeerIdentity(Incarnation.of(1), group, Configuration.NONE));
  }

  @Test
  @DisplayName("only the journal of a peer that has joined a former group is an outdated replica")
  void formerGroup() {
    assertThat(Stream.of(GroupId.NONE, GroupId.of(7), GroupId.of(8)))
        .filteredOn(group -> OutdatedReplicas.isOutdated(peerOf(group), 8))
        .containsExactly(GroupId.of(7));
  }
}
