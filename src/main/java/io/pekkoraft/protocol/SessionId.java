package io.pekkoraft.protocol;

import org.apache.pekko.annotation.ApiMayChange;

/**
 * Identifies a client session (thesis §6.3). The leader draws each id at random, so a client cannot
 * guess the session of another client. In practice an id is not reused, and a delayed message of an
 * expired session is not mistaken for a message of an open session.
 *
 * @param value the numeric value of the id, at least 1
 */
@ApiMayChange
public record SessionId(long value) implements Comparable<SessionId> {
  public SessionId {
    if (value < 1) {
      throw new IllegalArgumentException("A session id must be at least 1, but was " + value + ".");
    }
  }

  /**
   * Returns the session id with the given value.
   *
   * @throws IllegalArgumentException if {@code value} is less than 1
   */
  public static SessionId of(long value) {
    return new SessionId(value);
  }

  @Override
  public int compareTo(SessionId other) {
    return Long.compare(value, other.value);
  }

  @Override
  public String toString() {
    return Long.toString(value);
  }
}
