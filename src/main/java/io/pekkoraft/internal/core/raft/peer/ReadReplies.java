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
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * Answers read requests from this peer's local state, or rejects them with an error.
 *
 * <p>The roles share one instance. A role first makes sure that the state is recent enough for the
 * requested consistency, for example with {@link #isFreshEnough} or by obtaining a read index
 * (thesis §6.4), and then calls {@link #answer}.
 */
public final class ReadReplies {
  private final PeerContext context;
  private final PeerState state;
  private final Applier<?> applier;
  private final StateTrust trust;
  private final ReadFreshness freshness = new ReadFreshness();
  private final Map<Class<?>, Supplier<Object>> ownQueries = new LinkedHashMap<>();

  ReadReplies(PeerContext context, PeerState state, Applier<?> applier, StateTrust trust) {
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.trust = trust;
  }

  /**
   * Registers a query class that the peer answers itself, instead of passing the query to the state
   * machine.
   *
   * @param answer supplies the result of each such query
   */
  public void serve(Class<? extends Query<?>> type, Supplier<Object> answer) {
    ownQueries.put(type, answer);
  }

  public ReadFreshness freshness() {
    return freshness;
  }

  /**
   * Returns true if the peer's current state is known to satisfy {@code consistency} regardless of
   * the peer's role, and without contacting a leader.
   */
  public boolean isFreshEnough(ReadConsistency consistency) {
    return freshness.allows(consistency, applier.lastApplied(), context.nanoTime());
  }

  /**
   * Records a confirmed read index: every write that was acknowledged before the time {@code nanos}
   * is at or before {@code index} in the log. Once the peer has applied that index, its state is
   * known to be no older than that time, which lets it answer reads that accept a stale state up to
   * a given age.
   */
  public void confirmed(long nanos, LogIndex index) {
    freshness.confirmed(nanos, index, applier.lastApplied());
  }

  public void answer(ReadRequest<?> read) {
    // The cast is safe, because the recipient is only sent the result of its own query.
    @SuppressWarnings("unchecked")
    var replyTo = (ActorRef<StatusReply<Object>>) (ActorRef<?>) read.replyTo();
    try {
      if (!trust.mayAnswer()) {
        throw new RaftException.NotLeader(trust.refusal(), Optional.empty());
      }
      var outdated = context.whyOutdated();
      if (outdated.isPresent()) {
        throw new RaftException.Overloaded(outdated.get());
      }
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
   * Rejects an {@code AtLeast} read whose index the group has not committed. Such a read asks for a
   * state that includes at least a given log index, which the client usually has from an earlier
   * result.
   *
   * <p>If this peer had not applied the requested index when the read arrived, the read has already
   * waited for the ReadIndex protocol (thesis §6.4). After that wait, this peer has applied every
   * index that a client can have received before it sent the read. If the index is still not
   * applied, it may come from another group, or this group may have lost data.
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
              + ". The index may come from another group, or the group has lost data. Repeat the"
              + " read with a ReadConsistency other than AtLeast.");
    }
  }

  /**
   * Rejects a read with {@code Overloaded}, because the peer has reached its limit of pending
   * reads.
   */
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
