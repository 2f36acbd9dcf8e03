package io.pekkoraft;

/**
 * The period in which a peer uses one journal. It begins with the journal's first event, and is
 * identified by a random number that is drawn when the journal is created. A peer that returns with
 * an empty disk has another incarnation, so it is not mistaken for the peer whose votes and
 * acknowledgements were on the lost disk.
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
