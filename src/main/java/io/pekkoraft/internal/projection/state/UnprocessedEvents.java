package io.pekkoraft.internal.projection.state;

import java.util.Optional;

/**
 * Tells whether a generation may have passed events without processing them. Its offset alone does
 * not show that: if the handler fails on a customer's last event and the event is skipped, the
 * offset is behind the event, but the customer's rows still exist. A waiting reader and an erasure
 * therefore ask this class, and {@link SkipRecord#mayBeOf} for each listed skip.
 */
public final class UnprocessedEvents {
  private UnprocessedEvents() {}

  /**
   * Returns why the generation may lack events without knowing whose they are.
   *
   * @return the end of a sentence whose subject is the projection
   */
  public static Optional<String> ofAnyEntity(ProjectionState build) {
    if (build.gap().isMissed()) {
      return Optional.of("has missed deleted events");
    } else if (build.skips().hasUnlisted()) {
      return Optional.of("has skipped more events than its list holds");
    } else if (build.skips().isMoved()) {
      return Optional.of("has an offset that was set by hand, or has begun at an initial offset");
    }
    return Optional.empty();
  }
}
