package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the code that plans
 * and executes the move of a replica from one node to another.
 */
final class MoveMutants {
  private static final String AVAILABLE = "own: a group serves while its replicas move";
  private static final String ONE_QUORUM =
      "own: one group and the placement group have the same voters";
  private static final String TABLE = "own: the placement table lists the members of each group";

  private MoveMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "the placement group does not follow the only group",
            ONE_QUORUM,
            ClusterScenario.MOVE_PLANS,
            edit("MovePlanner", ".or(this::follow)", "")),
        mutant(
            "the placement group moves while the only group is copied",
            ONE_QUORUM,
            ClusterScenario.MOVE_PLANS,
            edit("MovePlanner", "&& !(follows(group) && hasMove(FIRST_GROUP))", "")),
        mutant(
            "a move promotes a learner that has not caught up",
            AVAILABLE,
            ClusterScenario.MOVE_STEPS,
            edit("ReplicaMove", "|| !target.hasCaughtUp()", "")),
        mutant(
            "a move removes the leader",
            AVAILABLE,
            ClusterScenario.MOVE_STEPS,
            edit("ReplicaMove", "return new TransferLeadership();", "")),
        mutant(
            "a move leaves half of the voters without the data",
            AVAILABLE,
            ClusterScenario.MOVE_STEPS,
            edit("ReplicaMove", "2 * sound > remaining.size()", "2 * sound >= remaining.size()")),
        mutant(
            "a move keeps its source in the group",
            TABLE,
            ClusterScenario.MOVE_STEPS,
            edit("ReplicaMove", "change = change.remove(sourcePeer());", "")),
        mutant(
            "a deposed driver repeats a move that has ended",
            TABLE,
            ClusterScenario.MOVE_STEPS,
            edit("ReplicaMove", "moves.contains(move) ? step : WAIT", "step")),
        mutant(
            "a move believes a deposed leader",
            TABLE,
            ClusterScenario.MOVE_STEPS,
            edit("ReplicaMove", ".filter(committed -> isCurrent(committed, statuses))", "")));
  }
}
