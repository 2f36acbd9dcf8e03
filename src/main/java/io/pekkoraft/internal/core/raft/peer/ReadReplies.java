package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.read.ReadFreshness;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/** Answers reads from this peer's state. */
public final class ReadReplies {
  private final PeerContext context;
  private final PeerState state;
  private final Applier<?> applier;
  private final ReadFreshness freshness = new ReadFreshness();
  private final Map<Class<?>, Supplier<Object>> ownQueries = new LinkedHashMap<>();

  ReadReplies(PeerContext context, PeerState state, Applier<?> applier) {
    this.context = context;
    this.state = state;
    this.applier = applier;
  }

  /** Answers the queries of one class with {@code answer}, instead of asking the state machine. */
  public void serve(Class<? extends Query<?>> type, Supplier<Object> answer) {
    ownQueries.put(type, answer);
  }

  public ReadFreshness freshness() {
    return freshness;
  }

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
      var own = ownQueries.get(read.query().getClass());
      var result = own == null ? applier.answer(read.query()) : own.get();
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
