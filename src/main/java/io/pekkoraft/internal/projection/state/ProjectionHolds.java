package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.DeletionHolds.Hold;
import java.util.ArrayList;
import java.util.List;

/**
 * Tells the store which deleted events it must keep. An event that is deleted before a projection
 * has read it would be missing from the projection, so each position of a projection holds back the
 * events after it.
 */
public final class ProjectionHolds {
  private ProjectionHolds() {}

  /** The holds for the deletions that have happened before these states were read. */
  public static DeletionHolds of(List<ProjectionState> projections) {
    var holds = new ArrayList<Hold>();
    projections.forEach(projection -> addHolds(projection, holds));
    return new DeletionHolds(holds, Long.MAX_VALUE, 0);
  }

  private static void addHolds(ProjectionState projection, List<Hold> holds) {
    var name = projection.name();
    for (var build : projection.live()) {
      for (var position : SourcePositions.of(build)) {
        holds.add(new Hold(name, position.feed(), position.processedTo()));
      }
    }
    // The store learns the sources of a new generation only as its instances start.
    RebuildRules.unreadParts(projection).forEach(feed -> holds.add(new Hold(name, feed, 0)));
  }
}
