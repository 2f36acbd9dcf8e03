package io.pekkoraft.internal.projection.admin;

import java.time.Instant;
import java.util.Optional;

/**
 * An event that a projection has passed without processing it, or an offset that was set by hand.
 *
 * @param instance the key of the {@code ProjectionId}
 * @param offset of the event, as text; for {@link Reason#MOVED}, the new offset of the instance
 * @param persistenceId empty if the event is not from this store, or if the event is deleted and
 *     the skip has not recorded its entity
 * @param sequenceNr of the event, or the revision of a durable state; empty like the id
 * @param cause the class of the exception, whose message is only in the log; empty for {@link
 *     Reason#MOVED}
 */
public record SkippedEvent(
    String instance,
    String offset,
    Optional<String> persistenceId,
    Optional<Long> sequenceNr,
    Reason reason,
    Optional<String> cause,
    Instant time) {

  /** Who has decided. */
  public enum Reason {
    /** The recovery strategy {@code skip} or {@code retryAndSkip}. */
    STRATEGY,
    /** An operator, with {@code ctl skip} or {@code ProjectionAdmin.skip}. */
    OPERATOR,
    /** The setting {@code skip-unreadable}. */
    SETTING,
    /** The offset was set by hand, which may have passed or repeated any number of events. */
    MOVED
  }
}
