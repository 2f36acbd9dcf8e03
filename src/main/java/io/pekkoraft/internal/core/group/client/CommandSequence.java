package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongFunction;

/**
 * Numbers the commands of one client session (thesis §6.3), and sends them in that order.
 *
 * <p>The group applies a command only after its predecessor, unless the client has given up on the
 * predecessor. The group rejects a command that arrives too early. If each rejected command were
 * retried on its own timer, most retries would arrive too early again. Therefore the {@link
 * RequestRetrier} retries only the oldest unanswered command. When it sends that command to a
 * leader, this class normally sends the later commands after it to the same leader (go-back-N, as
 * in TCP).
 *
 * <p>For example, commands 5 to 9 are in flight, and the leader rejects 6 because it is overloaded.
 * Commands 7 to 9 now arrive too early, so they are rejected too. When 5 is answered, the client
 * sends 6 to 9 again.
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
   * The size of the send window, from 1 to {@link #maxInFlight}: how many sequence numbers, counted
   * from the oldest unanswered command, may be in flight. The window is halved when the client goes
   * back to resend a command, and grows by one for each completed command. This keeps an overloaded
   * leader from receiving the same commands again and again.
   */
  private int window;

  /**
   * A command that has a sequence number and has not completed yet.
   *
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
   * Returns the lowest sequence number of a command that is still waiting for a reply, or the next
   * unused number if no command is waiting. The client sends this number to the group, which then
   * discards its cached replies to commands with lower numbers, and no longer applies such
   * commands.
   */
  long lowestUnanswered() {
    return unanswered.isEmpty() ? next : unanswered.firstKey();
  }

  /** Returns true if no command of this session is waiting for a reply. */
  boolean isIdle() {
    return unanswered.isEmpty();
  }

  /**
   * Returns true if another command may be added. The limit {@link #maxInFlight} applies to the
   * whole range from the lowest unanswered sequence number to the highest assigned number,
   * including completed commands in between.
   */
  boolean hasCapacity() {
    return next - lowestUnanswered() < maxInFlight;
  }

  /**
   * Assigns the next sequence number to a command. A later call of {@link #sendDue} sends the
   * command.
   *
   * @param request creates the request from the command's sequence number
   */
  void add(LongFunction<PendingRequest<?>> request) {
    var created = request.apply(next);
    unanswered.put(next++, new Unanswered(requests.addHeld(created), created));
  }

  /**
   * Lets the retrier send and retry the oldest unanswered command, and sends later commands to the
   * same leader, at most as many as the window allows. Each command starts as a <em>held</em>
   * request, which the retrier does not send on its own. A command is released to the retrier when
   * it becomes the oldest.
   */
  void sendDue() {
    while (!unanswered.isEmpty()) {
      var oldest = unanswered.firstEntry();
      if (oldest.getValue().request().isHeld()) {
        requests.release(oldest.getValue().number(), oldest.getKey() > lastSent);
        // Look up the oldest command again, because releasing the command also fails and removes it
        // if its deadline has passed.
        continue;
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
   * Returns the serial number to include in the next attempt to send a command. The serial number
   * combines the session id, the command's sequence number and the current {@link
   * #lowestUnanswered}, so it may differ between attempts.
   */
  SerialNumber serialNumber(long sequence) {
    return new SerialNumber(session, sequence, lowestUnanswered());
  }

  /**
   * Records an attempt to send the command with the given sequence number. Halves the window if the
   * client has gone back to resend the command.
   */
  void markSent(long sequence) {
    if (sequence <= lastSent) {
      window = Math.max(1, window / 2);
    }
    lastSent = sequence;
  }

  /**
   * Records that the command with the given sequence number is finished in this session and will
   * not be sent again under that number.
   */
  void markEnded(long sequence) {
    unanswered.remove(sequence);
    window = Math.min(maxInFlight, window + 1);
  }
}
