package io.pekkoraft.internal.cluster.placement.driver;

import io.pekkoraft.internal.cluster.placement.driver.ReplicaMove.StepResult;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import java.util.HashMap;
import java.util.Map;

/**
 * The moves that have ended but are still in the table. The next planning round removes them, so
 * that the table changes at most once per round. Not thread-safe.
 *
 * <p>A result counts only while this driver has written all tables since its step began. Another
 * driver may have ended the move meanwhile, and begun an equal one.
 */
final class EndedMoves {
  private final Map<Move, StepResult> results = new HashMap<>();

  /** The version of the last table that this driver has not written. */
  private long foreignVersion;

  /**
   * @param version of the table from which the last step began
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
