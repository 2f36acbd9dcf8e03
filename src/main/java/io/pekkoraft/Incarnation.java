package io.pekkoraft;

/**
 * The period in which a peer uses one journal. It begins with the journal's first event, and is
 * identified by a random number that is drawn when the journal is created. A peer that returns with
 * an empty disk has another incarnation, so the group can tell that the peer has lost its vote and
 * the entries that it had acknowledged.
 */
public record Incarnation(long value) {
  public static Incarnation of(long value) {
    return new Incarnation(value);
  }

  @Override
  public String toString() {
    return Long.toHexString(value);
  }
}
