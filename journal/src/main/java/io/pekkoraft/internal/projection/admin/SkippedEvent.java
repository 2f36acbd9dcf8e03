package io.pekkoraft.internal.projection.admin;

import io.pekkoraft.internal.core.common.values.WrittenAsWord;
import java.time.Instant;
import java.util.Optional;

/**
 * An entry in the list of skips that is shown to operators. It describes either an event that a
 * projection has passed over without processing it, or an explicit move of the offset of a
 * projection instance (the part of a projection that has one {@code ProjectionId}).
 *
 * @param instance the key of the instance's {@code ProjectionId}
 * @param offset the offset of the event, as text. For {@link Reason#MOVED}, the new offset of the
 *     instance
 * @param persistenceId the persistence id of the event. It is empty for {@link Reason#MOVED}. It is
 *     also empty if it was not recorded with the skip and the event cannot be looked up, for
 *     example because the event has been deleted or is not from this event store
 * @param sequenceNr the sequence number of the event, or the revision of a durable state. Empty in
 *     the same cases as {@code persistenceId}
 * @param cause the class name of the exception that caused the skip, without the exception's
 *     message. Empty for {@link Reason#MOVED}
 */
public record SkippedEvent(
    String instance,
    String offset,
    Optional<String> persistenceId,
    Optional<Long> sequenceNr,
    Reason reason,
    Optional<String> cause,
    Instant time) {

  /** The reason why an event was skipped. */
  public enum Reason implements WrittenAsWord {
    /**
     * Processing the event failed, and the projection has the recovery strategy {@code skip} or
     * {@code retryAndSkip}.
     */
    STRATEGY,
    /** An operator requested the skip with {@code ctl skip} or {@code ProjectionAdmin.skip}. */
    OPERATOR,
    /**
     * The event or durable state could not be deserialized, and the setting {@code skip-unreadable}
     * of the query plugin or of the durable state plugin lists it as one that queries may skip.
     */
    SETTING,
    /**
     * The offset was set manually or to the initial offset that the application has specified,
     * which may have skipped or repeated any number of events.
     */
    MOVED
  }
}
