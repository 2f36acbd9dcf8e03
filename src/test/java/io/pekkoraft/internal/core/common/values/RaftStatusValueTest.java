package io.pekkoraft.internal.core.common.values;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.values.RaftStatusValue.FollowerValue;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RaftStatusValueTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");

  @Test
  @DisplayName("each withX method sets the component that it names")
  void withMethods() {
    var followers =
        new TreeMap<PeerId, RaftStatus.FollowerStatus>(
            Map.of(
                P2, new FollowerValue(LogIndex.of(1), LogIndex.of(2), FollowerStatus.State.PROBE)));
    var configuration = VersionedConfiguration.initial(Configuration.of(PeerId.setOf("p1", "p2")));
    assertThat(
            RaftStatusValue.recovering(P1, "group")
                .withRole(RaftStatus.Role.LEADER)
                .withTerm(Term.of(1))
                .withLeader(Optional.of(P2))
                .withVotedFor(Optional.of(P3))
                .withCommitIndex(LogIndex.of(2))
                .withLastApplied(LogIndex.of(3))
                .withFirstIndex(LogIndex.of(4))
                .withLastIndex(LogIndex.of(5))
                .withFollowers(followers)
                .withConfiguration(configuration)
                .withIncarnationMismatch(true)
                .withCatchUpTarget(LogIndex.of(6))
                .withGroupId(GroupId.of(7))
                .withGroupProblem(Optional.of("has a problem"))
                .withDiskStalled(true)
                .withLastTerm(Term.of(8))
                .withIncomplete(true)
                .withDiskFull(true)
                .withSnapshotProgress(0.5)
                .withLastChanged(LogIndex.of(9))
                .withDataLoss(Optional.of("a snapshot")))
        .isEqualTo(
            new RaftStatusValue(
                P1,
                "group",
                RaftStatus.Role.LEADER,
                Term.of(1),
                Optional.of(P2),
                Optional.of(P3),
                LogIndex.of(2),
                LogIndex.of(3),
                LogIndex.of(4),
                LogIndex.of(5),
                followers,
                configuration,
                true,
                LogIndex.of(6),
                GroupId.of(7),
                Optional.of("has a problem"),
                true,
                Optional.of("a snapshot"),
                Term.of(8),
                true,
                true,
                0.5,
                0,
                0,
                1,
                1,
                LogIndex.of(9)));
  }
}
