package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.DeletionHolds.Hold;
import java.util.ArrayList;
import java.util.List;

/**
 * Computes which deleted events the store must retain for projections.
 *
 * <p>If a deleted event were physically removed before a projection had read it, the event would be
 * missing from the projection. A projection has a {@linkplain SourcePositions position} for each
 * tag or slice range that it reads, which is the offset up to which it has processed these events.
 * Each position becomes a <em>hold</em>, which retains the later events of that tag or slice range.
 * For example, if an instance has processed a tag up to offset 70, a deleted event with that tag at
 * offset 80 is retained for a limited time.
 */
public final class ProjectionHolds {
  private ProjectionHolds() {}

  /**
   * Returns the holds of the given projections. The result is valid only for the deletions that
   * happened before {@code projections} was read from the store. A later deletion may affect a
   * projection that has started since, and the result has no holds for that projection.
   */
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
    // A rebuild processes all events of the projection again. The store learns the tags and slice
    // ranges of the rebuild only as its instances start. Until then, assume that they are the same
    // as before the rebuild, and retain all their deleted events.
    RebuildRules.unreadParts(projection).forEach(feed -> holds.add(new Hold(name, feed, 0)));
  }
}
