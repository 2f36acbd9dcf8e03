package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongFunction;

/**
 * Numbers the commands of one session (thesis §6.3), and sends them in that order.
 *
 * <p>The group applies a command only after its predecessor, and refuses one that comes too early.
 * If each refused command were retried on its own timer, most retries would come too early again.
 * So only the oldest unanswered command is retried, and all later ones follow each of its attempts
 * (go-back-N, as in TCP). For example, if 5 to 9 are in flight and the leader refuses 6, the group
 * also refuses 7 to 9. When 5 is answered, the client sends 6 to 9 again.
 */
final class CommandSequence {
  private final SessionId session;
  private final RequestRetrier requests;
  private final int maxInFlight;
  private final NavigableMap<Long, Unanswered> unanswered = new TreeMap<>();
  private long next = 1;

  /** The sequence number of the command that was sent last. */
  private long lastSent;

  /**
   * How many commands are sent ahead, from 1 to {@link #maxInFlight}. It is halved when the client
   * goes back, and grows with each command that ends, so that an overloaded leader does not get the
   * same commands again and again.
   */
  private int window;

  /**
   * @param number the number of the request in the {@link RequestRetrier}
   */
  private record Unanswered(long number, PendingRequest<?> request) {}

  CommandSequence(SessionId session, RequestRetrier requests, int maxInFlight) {
    this.session = session;
    this.requests = requests;
    this.maxInFlight = maxInFlight;
    this.window = maxInFlight;
  }

  SessionId session() {
    return session;
  }

  /**
   * The lowest sequence number of a command that still waits for a reply. The client needs no
   * replies to commands with lower numbers, and the group no longer applies them.
   */
  long lowestUnanswered() {
    return unanswered.isEmpty() ? next : unanswered.firstKey();
  }

  /** Whether all commands have ended. */
  boolean isIdle() {
    return unanswered.isEmpty();
  }

  /**
   * Whether another command may be added. The limit applies to the range from the lowest number
   * without a reply to the highest number, including ended commands in between.
   */
  boolean hasCapacity() {
    return next - lowestUnanswered() < maxInFlight;
  }

  /**
   * Adds a command, which {@link #sendDue} sends when it is its turn.
   *
   * @param request creates the request from the command's sequence number
   */
  void add(LongFunction<PendingRequest<?>> request) {
    var created = request.apply(next);
    unanswered.put(next++, new Unanswered(requests.addHeld(created), created));
  }

  /** Passes the oldest command to the retrier, and sends the commands that may follow it. */
  void sendDue() {
    while (!unanswered.isEmpty()) {
      var oldest = unanswered.firstEntry();
      if (oldest.getValue().request().isHeld()) {
        requests.release(oldest.getValue().number(), oldest.getKey() > lastSent);
        continue; // The command may have timed out.
      }
      var following = unanswered.higherEntry(Math.max(lastSent, oldest.getKey()));
      if (following == null
          || following.getKey() - oldest.getKey() >= window
          || !requests.sendBehind(oldest.getValue().request(), following.getValue().number())) {
        return;
      }
    }
  }

  /**
   * The serial number for the next attempt to send a command. Later attempts may have a higher
   * {@code lowestUnanswered}.
   */
  SerialNumber serialNumber(long sequence) {
    return new SerialNumber(session, sequence, lowestUnanswered());
  }

  /** Records an attempt to send the command with this number. */
  void markSent(long sequence) {
    if (sequence <= lastSent) {
      window = Math.max(1, window / 2);
    }
    lastSent = sequence;
  }

  /** Records that the command with this number has ended and will not be sent again. */
  void markEnded(long sequence) {
    unanswered.remove(sequence);
    window = Math.min(maxInFlight, window + 1);
  }
}
