package io.pekkoraft.admin;

import org.apache.pekko.annotation.ApiMayChange;

/**
 * Identifies one life of a peer (a member of a Raft group) on one disk. The value is a number,
 * usually random, that is chosen when the peer's journal is created. The journal stores the peer's
 * term, its vote and its log. A peer that returns with an empty disk has a different incarnation,
 * so the group can detect that the peer has lost its vote and the log entries that it had
 * acknowledged.
 */
@ApiMayChange
public record Incarnation(long value) {
  /** Returns the incarnation with the given value. Any value is allowed. */
  public static Incarnation of(long value) {
    return new Incarnation(value);
  }

  @Override
  public String toString() {
    return Long.toHexString(value);
  }
}
