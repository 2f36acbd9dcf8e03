package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.settings.PeerSettings.Proposals;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * The clients that wait for a leader to apply their entries, in log order. {@link LeaderCommands}
 * uses this queue to send each result to the right client, and to limit the number and total size
 * of pending commands. An instance belongs to one leader in one term, so a client never receives
 * the result of another leader's entry at the same index.
 */
final class PendingReplies {
  private final Proposals limits;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private long bytes;

  private record Waiting(
      LogIndex index, int size, ActorRef<StatusReply<Object>> replyTo, ReplyFactory replyFactory) {}

  /**
   * Converts the outcome of an applied entry into the reply for the client that waits for the
   * entry.
   */
  @FunctionalInterface
  interface ReplyFactory {
    StatusReply<Object> create(LogIndex index, Outcome outcome);
  }

  PendingReplies(Proposals limits) {
    this.limits = limits;
  }

  /**
   * Checks that one more command of {@code size} bytes fits within the limits on the number and
   * total size of pending commands.
   *
   * @throws Overloaded if the command would exceed a limit
   */
  void requireCapacityFor(int size) {
    if (waiting.size() >= limits.maxPending()) {
      throw new Overloaded(
          "The leader has "
              + waiting.size()
              + " pending commands, which is its limit. Try again later.");
    }
    if (bytes + size > limits.maxPendingBytes()) {
      throw new Overloaded(
          "The leader's pending commands have "
              + bytes
              + " bytes; with "
              + size
              + " more, they would exceed the limit of "
              + limits.maxPendingBytes()
              + ". Try again later.");
    }
  }

  int size() {
    return waiting.size();
  }

  /** Adds a client that waits for {@code index}, which must not be below the last index added. */
  <R> void add(
      LogIndex index, int size, ActorRef<StatusReply<R>> replyTo, ReplyFactory replyFactory) {
    Invariant.check(
        waiting.isEmpty() || index.isAtLeast(waiting.peekLast().index()),
        "clients must wait in the order of their entries");
    @SuppressWarnings("unchecked") // The entry's result has the type that the client expects.
    var untyped = (ActorRef<StatusReply<Object>>) (ActorRef<?>) replyTo;
    waiting.addLast(new Waiting(index, size, untyped, replyFactory));
    bytes += size;
  }

  /**
   * Replies to the client that waits for the entry at {@code index}, if there is such a client.
   *
   * @throws SafetyViolation if a client still waits for an earlier entry, which means that the
   *     earlier entry was not applied
   */
  void applied(LogIndex index, Outcome outcome) {
    while (!waiting.isEmpty() && index.isAtLeast(waiting.peekFirst().index())) {
      var next = waiting.peekFirst();
      if (!next.index().equals(index)) {
        throw new SafetyViolation(
            "The entry at index "
                + index
                + " was applied, but not the one at index "
                + next.index()
                + ", for which a client waits.");
      }
      var reply = next.replyFactory().create(next.index(), outcome);
      waiting.removeFirst();
      bytes -= next.size();
      next.replyTo().tell(reply);
    }
  }

  /** Fails all waiting clients with the error {@code reason}, and empties the queue. */
  void abandon(RuntimeException reason) {
    waiting.forEach(next -> next.replyTo().tell(StatusReply.error(reason)));
    waiting.clear();
    bytes = 0;
  }
}
