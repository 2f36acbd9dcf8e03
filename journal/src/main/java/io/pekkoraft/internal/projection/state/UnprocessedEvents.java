package io.pekkoraft.internal.projection.state;

import java.util.Optional;

/**
 * Determines whether a build of a projection (its offsets and rows since its creation or a rebuild)
 * may have passed events without processing them.
 *
 * <p>The stored offset alone does not show this. For example, if the handler fails on the event
 * that closes a customer's account and the event is skipped, the offset has passed the event, but
 * the customer's rows still exist. This matters to a reader that waits until an event is processed,
 * and to the check that an erased entity (one whose data has been deleted permanently) has left no
 * rows.
 *
 * <p>The build keeps a list of its skipped events, which has a limited size. This class covers only
 * the losses that this list does not describe. Callers must also check each record in the list with
 * {@link SkipRecord#mayBeOf}.
 */
public final class UnprocessedEvents {
  private UnprocessedEvents() {}

  /**
   * Returns the reason why the build may be missing events whose entities are unknown, or empty if
   * its stored state shows no such reason. Deleted events whose loss the application or an operator
   * has accepted normally do not count.
   *
   * @return the predicate of a sentence whose subject is the projection, such as "has missed
   *     deleted events"
   */
  public static Optional<String> ofAnyEntity(ProjectionState build) {
    if (build.gap().isMissed()) {
      return Optional.of("has missed deleted events");
    } else if (build.skips().hasUnlisted()) {
      return Optional.of("has skipped more events than its list of skipped events can hold");
    } else if (build.skips().isMoved()) {
      return Optional.of(
          "has an offset that was set by hand, has begun at an initial offset, or has missed events"
              + " whose loss was accepted");
    }
    return Optional.empty();
  }
}
