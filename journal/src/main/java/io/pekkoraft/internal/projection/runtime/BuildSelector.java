package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.projection.state.ProjectionState;
import java.util.List;

/**
 * Selects the builds of a projection that one {@link InstanceActor} works on. An <em>instance</em>
 * is the part of a projection that has one {@code ProjectionId}. A <em>build</em> is a numbered set
 * of the projection's offsets and rows. The first build begins when the projection is created. Each
 * <em>rebuild</em>, which processes the source again, begins a new build.
 *
 * <p>During a rebuild, an instance of a projection with a view (a set of tables in the event store)
 * normally fills both the build that is served to readers and the new build, and a failure in one
 * build must not stop the other. Such an instance therefore has two actors, one for even build
 * numbers and one for odd build numbers. Of two builds that exist at the same time, one is always
 * even and the other odd, so the actors need no coordination. The actor that fills the new build
 * simply continues when readers are switched to that build.
 */
enum BuildSelector {
  /**
   * Selects every build. A projection without a view has a single actor with this selector, because
   * its handlers must never run concurrently.
   */
  ALL,
  EVEN,
  ODD;

  static List<BuildSelector> of(ProcessingStrategy<?> processing) {
    return processing.indexes().isPresent() ? List.of(EVEN, ODD) : List.of(ALL);
  }

  boolean follows(ProjectionState state) {
    return this == ALL || this == (state.header().buildNumber() % 2 == 0 ? EVEN : ODD);
  }

  /**
   * Returns the state of the build that this selector follows, or the state of the served build if
   * the selector follows none of the current builds.
   */
  ProjectionState select(ProjectionState served) {
    return served.live().stream().filter(this::follows).findFirst().orElse(served);
  }
}
