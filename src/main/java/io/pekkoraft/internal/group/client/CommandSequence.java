package io.pekkoraft.internal.group.client;

import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.util.SortedSet;
import java.util.TreeSet;

/** Assigns serial numbers to the commands of one session (thesis §6.3). */
final class CommandSequence {
  private final SessionId session;
  private final SortedSet<Long> unanswered = new TreeSet<>();
  private long next = 1;

  CommandSequence(SessionId session) {
    this.session = session;
  }

  SessionId session() {
    return session;
  }

  /**
   * The lowest sequence number of a command that still waits for a reply. The client needs no
   * replies to commands with lower numbers.
   */
  long lowestUnanswered() {
    return unanswered.isEmpty() ? next : unanswered.first();
  }

  /**
   * Whether another command may be sent. The limit applies to the range from the lowest number
   * without a reply to the highest number, including answered commands in between.
   */
  boolean hasCapacity(int maxInFlight) {
    return next - lowestUnanswered() < maxInFlight;
  }

  /** Assigns the next sequence number to a command, which then counts as unanswered. */
  long nextSequence() {
    unanswered.add(next);
    return next++;
  }

  /**
   * The serial number for the next attempt to send a command. Later attempts may have a higher
   * {@code lowestUnanswered}.
   */
  SerialNumber serialNumber(long sequence) {
    return new SerialNumber(session, sequence, lowestUnanswered());
  }

  /** Records that the command with this number has ended and will not be sent again. */
  void markEnded(long sequence) {
    unanswered.remove(sequence);
  }
}
