package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.raft.protocol.OpenSubscription;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.read.Freshness;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/** Answers reads from this peer's state. */
public record ReadReplies(
    PeerContext context,
    PeerState state,
    Applier<?> applier,
    NotificationPolls polls,
    Freshness freshness) {

  /** Whether the current state satisfies {@code consistency}, in any role. */
  public boolean isFreshEnough(ReadConsistency consistency) {
    return freshness.allows(consistency, applier.lastApplied(), context.nanoTime());
  }

  /** Records that no write that was acknowledged before {@code nanos} lies beyond {@code index}. */
  public void confirmed(long nanos, LogIndex index) {
    freshness.confirmed(nanos, index, applier.lastApplied());
  }

  public void answer(ReadRequest<?> read) {
    @SuppressWarnings("unchecked") // Only the state machine's results are sent to it.
    var replyTo = (ActorRef<StatusReply<Object>>) (ActorRef<?>) read.replyTo();
    try {
      requireExistingIndex(read.consistency());
      var result =
          read.query() instanceof OpenSubscription
              ? polls.open().value()
              : applier.answer(read.query());
      replyTo.tell(StatusReply.success(read.answer(result, applier.lastApplied())));
      context.metrics().read(read.consistency());
    } catch (RaftException failure) {
      replyTo.tell(StatusReply.error(failure));
    }
  }

  /**
   * Refuses an {@code AtLeast} read whose index the group has not committed. If this peer has not
   * applied the index, the read has first waited for ReadIndex. After ReadIndex, this peer has
   * applied every index that a client can have received before the read.
   */
  private void requireExistingIndex(ReadConsistency consistency) {
    if (consistency instanceof ReadConsistency.AtLeast atLeast
        && !applier.lastApplied().isAtLeast(atLeast.index())) {
      throw new CommandRefused(
          CommandRefused.Reason.NO_SUCH_INDEX,
          "Group "
              + state.group()
              + " has not committed index "
              + atLeast.index()
              + "; "
              + state.id()
              + " has applied its log through index "
              + applier.lastApplied()
              + ". The index may come from another group, or the group has lost data. Read without"
              + " the index.");
    }
  }

  /** Refuses a read, because the limit of pending reads is reached. */
  public void refuseAsOverloaded(ReadRequest<?> read) {
    var max = context.settings().limits().maxPendingReads();
    read.replyTo()
        .tell(
            StatusReply.error(
                new Overloaded(
                    state.id()
                        + " has "
                        + max
                        + " pending reads, which is its limit. Try again"
                        + " later.")));
  }
}
