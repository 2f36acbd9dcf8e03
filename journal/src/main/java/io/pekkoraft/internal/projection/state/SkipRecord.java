package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.Offsets;
import java.util.Optional;

/**
 * A reference to an envelope that a projection has skipped, that is, passed without processing it.
 * The event store (this library's storage for Pekko Persistence) keeps a list of these records for
 * operators. A record is normally stored in the same commit that advances the projection's offset
 * past the envelope.
 *
 * <p>A record contains neither the envelope's payload nor an exception message, so erasing an
 * entity's data does not require a change to the list.
 *
 * @param instance the key of the projection instance
 * @param offset the offset of the envelope, in the text form that operators see in the projection's
 *     status
 * @param cause the class name of the exception, or an empty string for {@link Reason#MOVED}
 * @param at the time of the skip, in milliseconds since 1970
 * @param event the identity of the event, which stays available after the event is deleted. Empty
 *     for {@link Reason#MOVED}, if the envelope does not come from the event store, or if version
 *     0.3.0 of this library wrote the record. It can also be empty if the application buffers the
 *     source, because an envelope is matched only against the last event that the store's query has
 *     emitted
 */
public record SkipRecord(
    String instance, String offset, Reason reason, String cause, long at, Optional<Event> event) {

  public SkipRecord(String instance, String offset, Reason reason, String cause, long at) {
    this(instance, offset, reason, cause, at, Optional.empty());
  }

  /**
   * Identifies a skipped event or a skipped change of a durable state.
   *
   * @param persistenceId the persistence id, including the prefix of its namespace (tenant)
   * @param number the sequence number of the event, or the revision of the durable state
   */
  public record Event(String persistenceId, long number) {
    public static Event of(FeedPage.Entry entry) {
      return new Event(entry.persistenceId(), entry.number());
    }
  }

  /**
   * What caused the skip: the recovery strategy, an operator, a setting, or a move of the offset.
   * The ordinals are part of the on-disk format.
   */
  public enum Reason {
    STRATEGY,
    OPERATOR,
    /**
     * The stored event or durable state could not be deserialized, and the setting {@code
     * skip-unreadable} allowed the skip.
     */
    SETTING,
    /**
     * The instance's offset was set manually, or the application has made a new projection start at
     * an initial offset. Such a move may have skipped or repeated many envelopes.
     */
    MOVED
  }

  public SkipRecord withEvent(Optional<Event> skipped) {
    return new SkipRecord(instance, offset, reason, cause, at, skipped);
  }

  /**
   * Returns true if the skipped event may belong to the given entity. If the record does not
   * identify the event, the entity's slice is compared with the slice that is encoded in the offset
   * (see {@link Offsets}). If the offset encodes no slice either, the result is true.
   *
   * <p>Returns false for {@link Reason#MOVED}, because such a record refers to no particular event.
   * A move may still have skipped events of any entity, so callers must also check for moves, with
   * {@link UnprocessedEvents}.
   *
   * @param persistenceId the persistence id of the entity, including the prefix of its namespace
   *     (tenant)
   */
  public boolean mayBeOf(String persistenceId) {
    if (reason == Reason.MOVED) {
      return false;
    }
    return event.isPresent()
        ? event.get().persistenceId().equals(persistenceId)
        : number()
            .filter(it -> !Offsets.isImported(it))
            .map(it -> Offsets.sliceOf(it) == Slices.sliceOf(persistenceId))
            .orElse(true);
  }

  /**
   * Returns the offset as a number, or empty if it is not numeric. The offsets of this store are
   * numeric.
   */
  public Optional<Long> number() {
    try {
      return Optional.of(Long.parseLong(offset));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }
}
