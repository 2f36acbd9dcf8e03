package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.projection.state.ProjectionState;
import java.util.List;

/**
 * The generations that one {@link InstanceActor} follows. During a rebuild, an instance of a view
 * fills two generations, and a failure in one must not stop the other. So it has two actors. One
 * live generation is always even and the other odd, so the actors need not agree on anything, and
 * the run of the rebuild simply goes on when the readers switch to it.
 */
enum BuildSelector {
  /** For a projection without a view, whose handlers must never overlap. */
  ALL,
  EVEN,
  ODD;

  static List<BuildSelector> of(ProcessingStrategy<?> processing) {
    return processing.indexes().isPresent() ? List.of(EVEN, ODD) : List.of(ALL);
  }

  boolean follows(ProjectionState state) {
    return this == ALL || this == (state.header().buildNumber() % 2 == 0 ? EVEN : ODD);
  }

  /** The live generation that it follows, or the served one if it follows none. */
  ProjectionState select(ProjectionState served) {
    return served.live().stream().filter(this::follows).findFirst().orElse(served);
  }
}
