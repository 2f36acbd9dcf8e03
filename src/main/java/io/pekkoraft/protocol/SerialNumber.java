package io.pekkoraft.protocol;

import java.util.Objects;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Identifies a command within a session (Raft thesis §6.3). It is written to the log with the
 * command. The sequence number stays the same when the client sends the command again in that
 * session.
 *
 * @param sequence the sequence number of the command within the session: 1, 2, 3, ... A number is
 *     never used for another command
 * @param lowestUnanswered the lowest sequence number for which the client may still need a reply,
 *     from 1 to {@code sequence}. The client will not send any earlier command again, because it
 *     has received the reply or has stopped waiting for it
 */
@ApiMayChange
public record SerialNumber(SessionId session, long sequence, long lowestUnanswered) {
  public SerialNumber {
    Objects.requireNonNull(session, "session must not be null");
    requireValidSequence(sequence);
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
   * @throws IllegalArgumentException if {@code sequence} is not from 1 to 2^63 - 2
   */
  static void requireValidSequence(long sequence) {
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
