package io.pekkoraft;

import java.util.Objects;

/**
 * Identifies a command within a session (thesis §6.3). It is written to the log with the command,
 * and stays the same when the client sends the command again.
 *
 * @param sequence 1, 2, 3, ... within the session; a number is never used for another command
 * @param lowestUnanswered the client has received the replies to all commands below this number, or
 *     has given up on them, and will not send them again; at most {@code sequence}
 */
public record SerialNumber(SessionId session, long sequence, long lowestUnanswered) {
  public SerialNumber {
    Objects.requireNonNull(session, "session must not be null");
    requireNumber(sequence);
    if (lowestUnanswered < 1 || lowestUnanswered > sequence) {
      throw new IllegalArgumentException(
          "lowestUnanswered must be from 1 to the sequence number "
              + sequence
              + ", but was "
              + lowestUnanswered
              + ".");
    }
  }

  /**
   * Checks that {@code sequence} is a valid sequence number.
   *
   * @throws IllegalArgumentException if it is not
   */
  public static void requireNumber(long sequence) {
    if (sequence < 1 || sequence == Long.MAX_VALUE) {
      throw new IllegalArgumentException(
          "A sequence number must be from 1 to 2^63 - 2, but was " + sequence + ".");
    }
  }

  @Override
  public String toString() {
    return session + "/" + sequence;
  }
}
