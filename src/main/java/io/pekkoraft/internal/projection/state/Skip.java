package io.pekkoraft.internal.projection.state;

import java.util.Optional;

/**
 * A reference to an envelope that a projection has passed without processing it. It is stored in
 * the commit of the offset that passes the envelope.
 *
 * <p>It has no payload, no message of an exception and no persistence id. The id is looked up by
 * the offset when the list is read, so the erasure of an entity need not change the list.
 *
 * @param offset of the envelope, as the status shows an offset
 * @param cause the class of the exception; empty for {@link Reason#MOVED}
 * @param at in milliseconds since 1970
 */
public record Skip(String instance, String offset, Reason reason, String cause, long at) {
  /** Who has decided. The ordinals are part of the format on disk. */
  public enum Reason {
    STRATEGY,
    OPERATOR,
    /** The setting {@code skip-unreadable}. */
    SETTING,
    /** The instance was set to this offset, which may have passed or repeated many envelopes. */
    MOVED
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
