package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.Offsets;
import java.util.Optional;

/**
 * A reference to an envelope that a projection has passed without processing it. It is stored in
 * the commit of the offset that passes the envelope.
 *
 * <p>It has no payload and no message of an exception, so the erasure of an entity need not change
 * the list.
 *
 * @param offset of the envelope, as the status shows an offset
 * @param cause the class of the exception; empty for {@link Reason#MOVED}
 * @param at in milliseconds since 1970
 * @param event identifies the event also after its deletion. Empty if the envelope is not from this
 *     store, if the source had already read further entries, or if version 0.3.0 has skipped it
 */
public record SkipRecord(
    String instance, String offset, Reason reason, String cause, long at, Optional<Event> event) {

  public SkipRecord(String instance, String offset, Reason reason, String cause, long at) {
    this(instance, offset, reason, cause, at, Optional.empty());
  }

  /**
   * @param persistenceId qualified
   * @param number the sequence number, or the revision of a durable state
   */
  public record Event(String persistenceId, long number) {
    public static Event of(FeedPage.Entry entry) {
      return new Event(entry.persistenceId(), entry.number());
    }
  }

  /** Who has decided. The ordinals are part of the format on disk. */
  public enum Reason {
    STRATEGY,
    OPERATOR,
    /** The setting {@code skip-unreadable}. */
    SETTING,
    /** The instance was set to this offset, which may have passed or repeated many envelopes. */
    MOVED
  }

  public SkipRecord withEvent(Optional<Event> skipped) {
    return new SkipRecord(instance, offset, reason, cause, at, skipped);
  }

  /**
   * Whether the skipped event may belong to an entity. If the entity was not recorded, the slice in
   * the offset is the only evidence. A move of the offset skips no particular event: see {@link
   * UnprocessedEvents}.
   *
   * @param persistenceId qualified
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

  /** The offset, if it is a number, as those of this store are. */
  public Optional<Long> number() {
    try {
      return Optional.of(Long.parseLong(offset));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }
}
