package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.common.handler.HandlerActor;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.protocol.OwnPeerRead;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.rules.read.ReadFreshness;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * Answers read requests from this peer's local state, or rejects them with an error.
 *
 * <p>The roles share one instance. A role first makes sure that the state is recent enough for the
 * requested consistency, for example with {@link #isFreshEnough} or by obtaining a read index
 * (thesis §6.4), and then calls {@link #answer}.
 *
 * <p>The query handlers run in the peer's {@code HandlerActors}, one {@link QueryBatch} at a time.
 * Queries run between two batches of commands, because the handlers may share objects that are not
 * thread-safe. If the state machine allows it, an immutable state is queried beside the commands.
 */
public final class ReadReplies {
  private final PeerContext context;
  private final PeerState state;
  private final ApplierView applier;
  private final StateTrust trust;
  private final ReadFreshness freshness = new ReadFreshness();
  private final Map<Class<?>, Supplier<Object>> ownQueries = new LinkedHashMap<>();
  private final Map<Class<?>, StateQuery<Query<?>>> stateQueries = new LinkedHashMap<>();

  /** The reads for the next batch. */
  private List<ReadRequest<?>> waiting = new ArrayList<>();

  private long waitingSinceNanos;
  private boolean isBatchPending;
  private Optional<QueryBatch> running = Optional.empty();

  /** The last read index that this peer has received as a follower; null if it leads. */
  private @Nullable ReadIndexReply appliedByLeader;

  /** Answers one of the library's own queries from the state after the entry at {@code index}. */
  public interface StateQuery<Q> {
    Object answer(Q query, Object machineState, LogIndex index);
  }

  ReadReplies(PeerContext context, PeerState state, ApplierView applier, StateTrust trust) {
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

  /**
   * Like {@link #serve}, but {@code answer} runs where a query handler would. Must be called before
   * the first read.
   */
  public <Q extends Query<?>> void serveOnState(Class<Q> type, StateQuery<Q> answer) {
    stateQueries.put(type, (query, from, index) -> answer.answer(type.cast(query), from, index));
  }

  public ReadFreshness freshness() {
    return freshness;
  }

  /**
   * Returns true if the peer's current state is known to satisfy {@code consistency} regardless of
   * the peer's role, and without contacting a leader.
   */
  public boolean isFreshEnough(ReadConsistency consistency) {
    return !(consistency instanceof ReadConsistency.Linearizable)
        && freshness.allows(consistency, applier.lastApplied(), context.nanoTime());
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

  /**
   * Records a leader's reply, which shows that the leader has applied the log through its index.
   *
   * @param reply null if this peer is the leader, and has applied an entry of its own term
   */
  public void setAppliedByLeader(@Nullable ReadIndexReply reply) {
    appliedByLeader = reply;
  }

  public void answer(List<ReadRequest<?>> reads) {
    var isInPlace = applier.handlers().isInPlace();
    var isStalled = isBatchPending && isOverdue(oldestWaitingSinceNanos());
    var maxWaiting = context.settings().limits().maxPendingReads();
    for (var read : reads) {
      if (isInPlace || ownQueries.containsKey(read.query().getClass())) {
        if (admit(read, stateRefusal())
            && reply(read, applier.machineState(), applier.lastApplied())) {
          context.metrics().read(read.consistency());
        }
      } else if (waiting.size() >= maxWaiting) {
        refuseAsOverloaded(read);
      } else if (isStalled) {
        refuseAsStalled(read);
      } else {
        if (waiting.isEmpty()) {
          waitingSinceNanos = context.nanoTime();
          context.requestFlush(); // The reads that are already in the mailbox join the batch.
        }
        waiting.add(read);
      }
    }
  }

  private long oldestWaitingSinceNanos() {
    return running.isPresent() ? running.get().waitingSinceNanos() : waitingSinceNanos;
  }

  /** Returns whether a read that is still pending has waited for the handlers since that time. */
  public boolean hasWaitedSince(long nanos) {
    return isBatchPending && nanos - oldestWaitingSinceNanos() >= 0;
  }

  /** Rejects each {@link OwnPeerRead} that is not in a batch yet. */
  public void refuseOwnPeerReads(RaftException reason) {
    waiting.stream().filter(OwnPeerRead::isMarked).forEach(read -> refuse(read, reason));
    waiting.removeIf(OwnPeerRead::isMarked);
  }

  /**
   * Returns the reads that may wait for a read index, and rejects the others: those beyond the
   * limit, and all if they would have to wait for a slow command or the cluster is outdated.
   *
   * @param pending the number of reads that are waiting for a read index already
   */
  public List<ReadRequest<?>> admitToWait(List<ReadRequest<?>> reads, int pending) {
    var room = Math.clamp(context.settings().limits().maxPendingReads() - pending, 0, reads.size());
    var admitted = reads;
    if (room < reads.size()) {
      reads.subList(room, reads.size()).forEach(this::refuseAsOverloaded);
      admitted = reads.subList(0, room);
    }
    var outdated = context.whyOutdated();
    if (outdated.isPresent()) {
      refuseAll(admitted, new Overloaded(outdated.get()));
      return List.of();
    }
    var command = applier.monitor().runningCommand();
    if (command.isPresent() && isOverdue(command.get().startNanos())) {
      admitted.forEach(this::refuseAsStalled);
      return List.of();
    }
    return admitted;
  }

  /** Returns whether this node knows that another cluster has taken over from its cluster. */
  public boolean isClusterOutdated() {
    return context.whyOutdated().isPresent();
  }

  /**
   * Returns whether a client may be about to resend a read that has waited since the given time.
   * The peer then rejects further reads, so that a slow query runs only once, and the client learns
   * the cause. The client retries, and still accepts the reply to its first attempt.
   */
  public boolean isOverdue(long sinceNanos) {
    return context.manualTime().isEmpty()
        && context.nanoTime() - sinceNanos
            >= context.settings().client().resendAfter().toNanos() / 2;
  }

  private void refuseAsStalled(ReadRequest<?> read) {
    refuse(
        read,
        new Overloaded(
            state.id()
                + " in the group "
                + state.group()
                + " can't answer reads at the moment. "
                + applier.monitor().activity()));
  }

  private static void refuse(ReadRequest<?> read, RaftException reason) {
    read.replyTo().tell(StatusReply.error(reason));
  }

  public static void refuseAll(List<ReadRequest<?>> reads, RaftException reason) {
    reads.forEach(read -> refuse(read, reason));
  }

  /** Starts a batch with the waiting reads, unless a batch is pending. */
  void flush() {
    if (waiting.isEmpty() || isBatchPending) {
      return;
    }
    isBatchPending = true;
    if (applier.isStateImmutable()
        || (context.diskState().isPresent() && applier.allowsConcurrentQueries())) {
      startBatch(applier.handlers().queries());
    } else {
      applier.whenIdle(() -> startBatch(applier.handlers().commands()));
    }
  }

  private void startBatch(HandlerActor actor) {
    var refusal = stateRefusal();
    waiting.removeIf(read -> !admit(read, refusal));
    var batch = new QueryBatch(waiting, waitingSinceNanos);
    waiting = new ArrayList<>(batch.size());
    running = Optional.of(batch);
    // Freezing a state on disk does not block, and keeps it readable while later changes are
    // flushed.
    var isFrozen = context.diskState().isPresent();
    var from = isFrozen ? context.format().freeze(applier.machineState()) : applier.machineState();
    var index = applier.lastApplied();
    actor.run(
        () -> replyToAll(batch, from, index),
        answered -> {
          if (isFrozen) {
            context.format().release(from);
          }
          answered.forEach(context.metrics()::read);
          running = Optional.empty();
          isBatchPending = false;
          flush();
        });
  }

  /** Runs in a handler actor. Returns the consistency of each read that has succeeded. */
  private List<ReadConsistency> replyToAll(QueryBatch batch, Object from, LogIndex index) {
    var answered = new ArrayList<ReadConsistency>(batch.size());
    RaftDispatchers.withCallbacksTogether(() -> {
      for (var read = batch.take(); read != null; read = batch.take()) {
        if (reply(read, from, index)) {
          answered.add(read.consistency());
        }
      }
      return true;
    });
    return answered;
  }

  /** Returns the error for all reads if the current state must answer none, and otherwise null. */
  private @Nullable RaftException stateRefusal() {
    if (!trust.mayAnswer()) {
      return new RaftException.NotLeader(trust.refusal(), Optional.empty());
    }
    return context.whyOutdated().map(Overloaded::new).orElse(null);
  }

  /** Rejects the read and returns false if the current state must not answer it. */
  private boolean admit(ReadRequest<?> read, @Nullable RaftException stateRefusal) {
    if (stateRefusal != null) {
      refuse(read, stateRefusal);
      return false;
    }
    // The leader skips a command whose timer it cannot serialize, even if this peer has applied it.
    if (appliedByLeader != null
        && applier.lastTimerStart().isAfter(appliedByLeader.index())
        && OwnPeerRead.isMarked(read)) {
      refuse(read, new RaftException.NotLeader(Optional.of(appliedByLeader.from())));
      return false;
    }
    try {
      requireExistingIndex(read.consistency());
      return true;
    } catch (RaftException failure) {
      refuse(read, failure);
      return false;
    }
  }

  /** Runs the query, and replies. Returns whether the query has succeeded. */
  private boolean reply(ReadRequest<?> read, Object from, LogIndex index) {
    // The cast is safe, because the recipient is only sent the result of its own query.
    @SuppressWarnings("unchecked")
    var replyTo = (ActorRef<StatusReply<Object>>) (ActorRef<?>) read.replyTo();
    try {
      replyTo.tell(StatusReply.success(read.answer(resultOf(read.query(), from, index), index)));
      return true;
    } catch (RaftException failure) {
      // A peer that stops interrupts the handler, and another peer can answer the read.
      var isClosed = context.diskState().filter(it -> it.isClosed(from)).isPresent();
      refuse(read, applier.handlers().isCancelled() || isClosed ? stopping() : failure);
      return false;
    }
  }

  private Object resultOf(Query<?> query, Object from, LogIndex index) {
    var own = ownQueries.get(query.getClass());
    if (own != null) {
      return own.get();
    }
    var onState = stateQueries.get(query.getClass());
    return onState == null ? applier.answer(from, query) : onState.answer(query, from, index);
  }

  private static RaftException stopping() {
    return new RaftException.NotLeader(Optional.empty());
  }

  /** Rejects the reads whose queries have not started, because the peer stops. */
  void abandon() {
    running.ifPresent(batch -> {
      for (var read = batch.take(); read != null; read = batch.take()) {
        refuse(read, stopping());
      }
    });
    waiting.forEach(read -> refuse(read, stopping()));
    waiting.clear();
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
  private void refuseAsOverloaded(ReadRequest<?> read) {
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
