package io.pekkoraft.internal.cluster.placement.driver;

import io.pekkoraft.internal.cluster.placement.driver.ReplicaMove.StepResult;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import java.util.HashMap;
import java.util.Map;

/**
 * Remembers the replica moves that have completed or been cancelled, but are still listed in the
 * placement table (the replicated record of which nodes hold the replicas, and of the moves in
 * progress). The {@link PlacementDriver} removes them from the table in its next planning round, so
 * that the table changes at most once per round. Not thread-safe.
 *
 * <p>The driver carries out a move in asynchronous steps, such as adding a learner. The last step
 * reports the result of the move. That result is valid only if this driver has written every
 * version of the table since the last step started. Otherwise another driver may have finished the
 * move in the meantime and started an identical move, to which the result does not apply.
 */
final class EndedMoves {
  private final Map<Move, StepResult> results = new HashMap<>();

  /**
   * The version of the most recent table that this driver has received but did not write in one of
   * its own planning rounds.
   */
  private long foreignVersion;

  /**
   * Records the result of a move, unless the driver has received a table that it did not write
   * itself since the move's last step started.
   *
   * @param version the version of the table at the start of the move's last step
   */
  void add(Move move, StepResult result, long version) {
    if (version >= foreignVersion) {
      results.put(move, result);
    }
  }

  void tableChanged(PlacementTable next, boolean isOwn) {
    results.keySet().retainAll(next.moves());
    if (!isOwn) {
      foreignVersion = next.version();
      results.clear();
    }
  }

  boolean contains(Move move) {
    return results.containsKey(move);
  }

  boolean isComplete(Move move) {
    return results.get(move) == StepResult.COMPLETED;
  }

  void remove(Move move) {
    results.remove(move);
  }

  PlacementTable applyTo(PlacementTable table) {
    var next = table;
    for (var move : results.keySet()) {
      next = isComplete(move) ? next.withCompleted(move) : next.withCancelled(move);
    }
    return next;
  }
}
