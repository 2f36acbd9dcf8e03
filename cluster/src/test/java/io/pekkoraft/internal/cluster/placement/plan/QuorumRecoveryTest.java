package io.pekkoraft.internal.cluster.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import io.pekkoraft.internal.cluster.placement.plan.QuorumRecovery.Choice;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the planning of a loss-of-quorum recovery, in which a group that has lost the majority of
 * its replicas continues from one surviving replica. The cluster has five data directories, and the
 * group "g" has its replicas on directories 1, 2 and 3.
 */
class QuorumRecoveryTest {
  private static final PlacementTable TABLE =
      SamplePlacement.tableWithDataDirs(5).withGroup("g", new TreeSet<>(Set.of(1, 2, 3)));

  private static RaftStatusValue replica(int dataDir, long lastIndex) {
    return RaftStatusValue.recovering(PlacementTable.peerOn(dataDir), "g")
        .withRole(RaftStatus.Role.FOLLOWER)
        .withLastTerm(Term.of(1))
        .withLastIndex(LogIndex.of(lastIndex))
        .withConfiguration(
            VersionedConfiguration.initial(Configuration.of(PeerId.setOf("s1", "s2", "s3"))));
  }

  private static RaftStatusValue incomplete(int dataDir, long lastIndex) {
    return replica(dataDir, lastIndex).withIncomplete(true).withDataLoss(Optional.of("log"));
  }

  private static RaftStatusValue withoutState(int dataDir, long lastIndex) {
    return replica(dataDir, lastIndex)
        .withFirstIndex(LogIndex.of(3))
        .withDataLoss(Optional.of("snapshot"));
  }

  private static QuorumRecovery after(Set<Integer> lost, RaftStatus... replicas) {
    return new QuorumRecovery(TABLE, new TreeSet<>(lost), byGroup(replicas), Map.of());
  }

  private static Map<String, Map<PeerId, RaftStatus>> byGroup(RaftStatus... replicas) {
    return Map.of(
        "g", Stream.of(replicas).collect(Collectors.toMap(RaftStatus::id, status -> status)));
  }

  @Test
  @DisplayName("the best outdated replica replaces a lost founder, even as the target of a move")
  void lostFounder() {
    var table = TABLE.withMoves(List.of(new Move("g", 2, 4)));
    var outdated = byGroup(replica(4, 5), replica(5, 7));

    var recovery = new QuorumRecovery(table, new TreeSet<>(Set.of(1, 2, 3)), byGroup(), outdated);

    assertThat(recovery.choices()).containsExactly(new Choice("g", 5, Optional.of(replica(5, 7))));
  }

  @Test
  @DisplayName("a group that may still elect a leader is not changed")
  void healthy() {
    assertThat(
            List.of(
                after(Set.of(3, 4), replica(1, 5), replica(2, 9)),
                after(Set.of(3), replica(1, 5)),
                after(Set.of(3)),
                after(Set.of(), replica(1, 5), replica(2, 5), incomplete(3, 9)),
                after(Set.of(), replica(1, 5), withoutState(2, 5), withoutState(3, 5))))
        .allMatch(recovery -> recovery.choices().isEmpty());
  }

  @Test
  @DisplayName("a group continues from the most up-to-date log among the replicas with a state")
  void bestReplica() {
    assertThat(
            List.of(
                after(Set.of(1, 3), replica(2, 5)),
                after(Set.of(3), replica(1, 5), incomplete(2, 6)),
                after(Set.of(3), incomplete(1, 9), replica(2, 5).withLastTerm(Term.of(2))),
                after(Set.of(3), withoutState(1, 9), replica(2, 5))))
        .allSatisfy(recovery ->
            assertThat(recovery.choices()).extracting(Choice::founder).containsExactly(2));
  }

  @Test
  @DisplayName("a group without replicas starts empty, but not while a replica is only silent")
  void noReplica() {
    assertThat(after(Set.of(1, 2, 3)).choices())
        .containsExactly(new Choice("g", 4, Optional.empty()));
    assertThatThrownBy(after(Set.of(1, 2))::choices)
        .hasMessageContaining("on node n3 does not answer");
  }

  @Test
  @DisplayName(
      "lost data directories take the place of all other replicas, and the group is founded only"
          + " once")
  void nextTable() {
    var next =
        after(Set.of(3), replica(1, 5), incomplete(2, 4))
            .applyTo(TABLE.withMoves(List.of(new Move("g", 1, 5))));

    assertThat(next.moves()).isEmpty();
    assertThat(next.groups().get("g")).containsExactly(1, 3, 6);
    assertThat(next.expectedDataDirIds()).containsExactly("disk-1", "disk-2", "disk-4", "disk-5");
    assertThat(next.recoveries().generations().get("g").founder()).isEqualTo(1);
    var move = new Move("g", 3, 4);
    assertThat(
            next.withMoves(List.of(move))
                .withCompleted(move)
                .recoveries()
                .generations()
                .get("g")
                .founder())
        .isZero();
  }

  @Test
  @DisplayName("a plan is refused if its group has been recovered or moved in the meantime")
  void outdatedPlan() {
    var recovery = after(Set.of(2, 3), replica(1, 5));

    for (var later :
        List.of(recovery.applyTo(TABLE), TABLE.withGroup("g", new TreeSet<>(Set.of(3, 4, 5))))) {
      assertThatThrownBy(() -> recovery.applyTo(later)).hasMessageContaining("outdated");
    }
  }

  @Test
  @DisplayName("a data directory that was given up stays lost when its node returns")
  void abandonedDataDirReturns() {
    var present = Stream.of(1, 2, 3, 4).map(SamplePlacement::dataDir).toList();

    var next =
        new PlacementRules(Duration.ofMinutes(10), 2)
            .next(
                SamplePlacement.recoveredTable(),
                new PlacementRules.Observation(present, Map.of(), Set.of(), Map.of("g", 1)));

    assertThat(next.expectedDataDirIds()).containsExactly("disk-1", "disk-4");
    assertThat(next.moves()).extracting(Move::to).containsExactly(4);
  }
}
