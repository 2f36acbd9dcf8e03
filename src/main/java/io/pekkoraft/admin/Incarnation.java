package io.pekkoraft.admin;

import org.apache.pekko.annotation.ApiMayChange;

/**
 * Identifies the period in which a peer uses one journal, from the journal's first event on. The
 * value is a random number that is drawn when the journal is created. A peer that returns with an
 * empty disk has another incarnation, so the group can tell that the peer has lost its vote and the
 * entries that it had acknowledged.
 */
@ApiMayChange
public record Incarnation(long value) {
  /** The incarnation with any value. */
  public static Incarnation of(long value) {
    return new Incarnation(value);
  }

  @Override
  public String toString() {
    return Long.toHexString(value);
  }
}
