package io.pekkoraft.internal.cluster.placement.driver;

import static io.pekkoraft.internal.cluster.placement.plan.PlacementTable.peerOn;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.cluster.placement.driver.ReplicaMove.Change;
import io.pekkoraft.internal.cluster.placement.driver.ReplicaMove.Report;
import io.pekkoraft.internal.cluster.placement.driver.ReplicaMove.Step;
import io.pekkoraft.internal.cluster.placement.driver.ReplicaMove.StepResult;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests which step {@link ReplicaMove} chooses next while a replica is being moved to another node.
 * The group initially consists of the peers s1, s2 and s3, and s1 is the leader.
 */
class ReplicaMoveTest {
  private static final Step WAIT = new Report(StepResult.WAIT);
  private static final Configuration THREE = Configuration.of(PeerId.setOf("s1", "s2", "s3"));

  private final Map<PeerId, RaftStatusValue> statuses = new HashMap<>();

  private VersionedConfiguration given(Configuration configuration) {
    var committed = VersionedConfiguration.initial(configuration);
    for (var number = 1; number <= 4; number++) {
      statuses.put(
          peerOn(number),
          RaftStatusValue.recovering(peerOn(number), "g")
              .withRole(number == 1 ? Role.LEADER : Role.FOLLOWER)
              .withConfiguration(committed));
    }
    return committed;
  }

  private VersionedConfiguration givenLearner() {
    return given(THREE.withLearners(PeerId.setOf("s4")));
  }

  private Step next(Move move) {
    return new ReplicaMove(move, false, List.of(), true).next(Map.copyOf(statuses));
  }

  @Test
  @DisplayName("the target joins as a learner, and becomes a voter only when it has caught up")
  void catchesUp() {
    var move = new Move("g", 3, 4);
    var joining = given(THREE).change().addLearner(peerOn(4));
    assertThat(next(move)).isEqualTo(new Change(joining, StepResult.CONTINUE));

    var promotion = givenLearner().change().add(peerOn(4));
    assertThat(next(move)).isEqualTo(new Change(promotion.remove(peerOn(3)), StepResult.COMPLETED));
    assertThat(next(Move.adding("g", 4))).isEqualTo(new Change(promotion, StepResult.COMPLETED));

    statuses.compute(peerOn(4), (peer, status) -> status.withCatchUpTarget(LogIndex.of(9)));
    assertThat(next(move)).isEqualTo(WAIT);
  }

  @Test
  @DisplayName("the voters of the placement group change only when most of them know the move")
  void unannouncedMove() {
    givenLearner();
    for (var move : List.of(new Move("g", 3, 4), Move.adding("g", 4), Move.removing("g", 3))) {
      assertThat(new ReplicaMove(move, false, List.of(), false).next(Map.copyOf(statuses)))
          .isEqualTo(WAIT);
    }
  }

  @Test
  @DisplayName("a source that leads transfers its leadership first")
  void leadingSource() {
    givenLearner();
    assertThat(List.of(next(new Move("g", 1, 4)), next(Move.removing("g", 1))))
        .containsOnly(new ReplicaMove.TransferLeadership());
  }

  @Test
  @DisplayName("a move to a lost target ends without its learner")
  void lostTarget() {
    var removal = givenLearner().change().remove(peerOn(4));
    assertThat(
            new ReplicaMove(new Move("g", 3, 4), true, List.of(), true).next(Map.copyOf(statuses)))
        .isEqualTo(new Change(removal, StepResult.CANCELLED));
  }

  @Test
  @DisplayName("a replica is removed only while a quorum of the others answers and has the data")
  void removal() {
    var move = Move.removing("g", 3);
    var removal = given(THREE).change().remove(peerOn(3));
    assertThat(next(move)).isEqualTo(new Change(removal, StepResult.COMPLETED));

    statuses.compute(peerOn(2), (peer, status) -> status.withDataLoss(Optional.of("snapshot")));
    assertThat(next(move)).isEqualTo(WAIT);
    statuses.remove(peerOn(2));
    assertThat(next(move)).isEqualTo(WAIT);
  }

  @Test
  @DisplayName("a driver with an outdated table does not repeat a move that has ended")
  void endedMove() {
    given(THREE);
    var move = Move.removing("g", 3);
    var driven = new ReplicaMove(move, false, List.of(), true);
    var removal = next(move);

    assertThat(driven.confirmed(removal, () -> CompletableFuture.completedStage(List.of(move))))
        .isCompletedWithValue(removal);
    assertThat(driven.confirmed(removal, () -> CompletableFuture.completedStage(List.of())))
        .isCompletedWithValue(WAIT);
  }

  @Test
  @DisplayName("the configuration of a leader without a quorum completes no move")
  void deposedLeader() {
    given(THREE);
    assertThat(next(Move.removing("g", 4))).isEqualTo(new Report(StepResult.COMPLETED));

    statuses.keySet().retainAll(Set.of(peerOn(1)));
    assertThat(next(Move.removing("g", 4))).isEqualTo(WAIT);
  }
}
