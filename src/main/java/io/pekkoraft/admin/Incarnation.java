package io.pekkoraft.admin;

import org.apache.pekko.annotation.ApiMayChange;

/**
 * Identifies one life of a peer (a member of a Raft group): the period in which the peer uses one
 * journal, starting with the first event in that journal. The value is a random number that is
 * chosen when the journal is created. A peer that returns with an empty disk has a different
 * incarnation, so the group can detect that the peer has lost its vote and the log entries that it
 * had acknowledged.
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
