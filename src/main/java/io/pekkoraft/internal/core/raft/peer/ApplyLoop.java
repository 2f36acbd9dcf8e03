package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.FailedEntry;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.apply.BacklogAge;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.replication.CatchUpTarget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Applies a peer's committed entries to its state machine (§5.3), in batches of limited size and
 * duration. A batch runs in one of the peer's {@code HandlerActors}, while the peer handles its
 * other messages. One batch is in flight at a time, and the entries that are committed meanwhile
 * form the next one, so no entry waits for a batch to fill. A state machine that never blocks runs
 * in place, and the peer then handles its other messages between two batches.
 *
 * <p>If an entry cannot be applied, {@link ApplyRetry} retries it after a backoff. In some cases,
 * an operator can also make the group <em>skip</em> the failing command, for which the leader
 * appends a {@code SKIP} entry.
 */
public final class ApplyLoop {
  private static final SelfMessage CONTINUE = new SelfMessage.ContinueApplying();

  /** For how long committed entries must wait to count as a {@linkplain #hasBacklog backlog}. */
  public static final Duration BACKLOG = Duration.ofSeconds(1);

  private final PeerContext context;
  private final PeerState state;
  private final ApplierView applier;
  private final ApplyRetry applyRetry;
  private final PeerSnapshots snapshots;
  private final StateTrust trust;

  private final CatchUpTarget catchUpTarget;
  private final BacklogAge backlogAge = new BacklogAge();
  private boolean continueRequested;

  /** True from the request for a batch until the peer has handled that batch's results. */
  private boolean isBatchPending;

  /** True if more entries may have become applicable while a batch was pending. */
  private boolean isRequestedAgain;

  /** Receives the results of applying, on the peer's thread. */
  public interface Listener extends Applier.Listener {
    /**
     * Called after each attempt to apply entries.
     *
     * @param hasFailed true if an entry could not be applied
     */
    void attemptEnded(boolean hasFailed);
  }

  private record AppliedEntry(LogIndex index, LogEntry entry, Outcome outcome) {}

  private record BatchResult(
      List<AppliedEntry> applied, boolean hasMore, Optional<Object> immutableState) {}

  ApplyLoop(
      PeerContext context,
      PeerState state,
      ApplierView applier,
      ApplyRetry applyRetry,
      PeerSnapshots snapshots,
      StateTrust trust) {
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.applyRetry = applyRetry;
    this.snapshots = snapshots;
    this.trust = trust;

    this.catchUpTarget = new CatchUpTarget(context.settings().limits().lagThreshold());
  }

  /**
   * Records the commit index that the leader has announced, which normally determines the {@link
   * #catchUpTarget()}: the index that this peer has to apply before its status reports it as caught
   * up. The first announced commit index becomes the target. A later one replaces it only if this
   * peer lags far behind, because a healthy follower usually lags a little. If this peer's disk is
   * full, even a small lag moves the target, because that lag will persist: the leader normally
   * stops sending entries to a follower with a full disk.
   */
  public void recordLeaderCommit(LogIndex committed) {
    var lag = committed.value() - applier.lastApplied().value();
    catchUpTarget.commitAnnounced(committed, context.isDiskFull() ? Long.MAX_VALUE : lag);
  }

  /**
   * Returns the index that this peer has to apply before it counts as caught up. The group's commit
   * index is not known until an entry of the current term is committed (§8). Until then, the target
   * is at least the last index of the log.
   */
  public LogIndex catchUpTarget() {
    var log = state.log();
    var isCommitIndexKnown = log.at(log.committed()).term().equals(state.term());
    return isCommitIndexKnown ? catchUpTarget.index() : log.lastIndex().max(catchUpTarget.index());
  }

  /**
   * Advances the commit index, and checks that the newly committed {@code SKIP} entries skip no
   * command that this peer has already applied. The commit index stays unchanged while the peer
   * {@linkplain PeerState#needsSnapshot needs a snapshot}.
   *
   * @return whether the commit index has changed
   */
  public boolean commitThrough(LogIndex index) {
    var before = state.log().committed();
    if (state.needsSnapshot() || !state.commitThrough(index)) {
      return false;
    }
    state.log().skipped(before, index).forEach(this::requireNotApplied);
    return true;
  }

  /**
   * Checks that this peer has not applied a command that the group skips. A command can fail on the
   * leader, and therefore be skipped, although it has succeeded on this peer. The state of this
   * peer then differs from the state of the other peers, so this method throws an exception. A
   * restart normally repairs the state, because the peer then applies its log again without the
   * command. If the peer's snapshot already includes the command, the peer has to be replaced
   * instead.
   */
  private void requireNotApplied(LogIndex skipped) {
    if (!applier.lastApplied().isAtLeast(skipped)) {
      return;
    }
    var problem =
        "The group skips the entry at index "
            + skipped
            + ", but "
            + state.id()
            + " has already applied it. ";
    if (snapshots
        .inEffect()
        .map(meta -> meta.position().index().isAtLeast(skipped))
        .orElse(false)) {
      throw new SafetyViolation(
          problem
              + "Its snapshot includes the entry, so the peer can't restore a state without it."
              + " Replace the peer.");
    }
    throw new IllegalStateException(
        problem + "After a restart, it applies its log again without the entry.");
  }

  /**
   * Applies one batch of committed entries, and schedules the next batch if more entries can be
   * applied. Does nothing while the peer is waiting to retry a failed entry, or while a state
   * machine that keeps its data on disk has too many unwritten changes (see {@link
   * PeerContext#isDiskStateLagging}).
   */
  public void applyCommitted(Listener listener) {
    if (isBatchPending) {
      isRequestedAgain = true;
    } else {
      isBatchPending = !applier.handlers().isInPlace();
      applier.whenIdle(() -> startBatch(listener));
    }
  }

  private void startBatch(Listener listener) {
    isRequestedAgain = false;
    if (applyRetry.isWaiting() || context.isDiskStateLagging() || !trust.mayApply()) {
      isBatchPending = false;
      backlogAge.reset();
      listener.attemptEnded(false);
      return;
    }
    Invariant.check(
        state.log().committed().isAtLeast(applier.lastApplied()),
        "the applied index %d must not pass the commit index %d",
        applier.lastApplied().value(),
        state.log().committed().value());
    if (applier.handlers().isInPlace()) {
      applyInPlace(listener);
      return;
    }
    backlogAge.update(applier.lastApplied(), state.log().committed(), context.nanoTime());
    var batch = ApplyBatch.of(state.log(), applier.lastApplied(), maxBatch(), trust::mayApplyAfter);
    applier.decoded().moveThrough(batch.last(), applier.idle().decoded());
    applier.lend(owned -> apply(owned, batch), result -> onResult(batch, result, listener));
  }

  /**
   * Returns for how long committed entries currently wait for the state machine. The result is zero
   * if the state machine runs in place, or if a test lets the clock jump.
   */
  public Duration backlogAge() {
    return context.manualTime().isPresent()
        ? Duration.ZERO
        : Duration.ofNanos(backlogAge.nanos(context.nanoTime()));
  }

  /** Returns whether a new command would have to wait long for the earlier ones on this peer. */
  public boolean hasBacklog() {
    return isBatchPending && backlogAge().compareTo(BACKLOG) >= 0;
  }

  private int maxBatch() {
    return context.settings().limits().maxApplyBatch();
  }

  private boolean hasTimeLeft(long startNanos) {
    return context.nanoTime() - startNanos < context.settings().heartbeatInterval().toNanos() / 2;
  }

  private void applyInPlace(Listener listener) {
    var startNanos = context.nanoTime();
    var owned = applier.idle();
    var hasMore =
        RaftDispatchers.withCallbacksTogether(() ->
            owned.applyCommitted(
                state.log(),
                appliedCount ->
                    appliedCount < maxBatch()
                        && hasTimeLeft(startNanos)
                        && !context.isDiskStateLagging()
                        && trust.mayApply(),
                (index, entry, outcome) -> {
                  applier.refresh();
                  snapshots.applied(entry);
                  listener.applied(index, entry, outcome);
                }));
    applier.refresh();
    requireUndone(owned);
    if (hasMore && !continueRequested) {
      continueRequested = true;
      context.actor().getSelf().tell(CONTINUE);
    }
    endAttempt(listener);
  }

  /** Runs in the actor for the commands, so it must not read the peer's state. */
  private BatchResult apply(Applier<?> owned, ApplyBatch batch) {
    var startNanos = context.nanoTime();
    var applied = new ArrayList<AppliedEntry>(batch.entries().size());
    var hasMore =
        owned.applyCommitted(
            batch,
            appliedCount ->
                appliedCount < batch.entries().size()
                    && hasTimeLeft(startNanos)
                    && !applier.handlers().isCancelled(),
            (index, entry, outcome) -> applied.add(new AppliedEntry(index, entry, outcome)));
    requireUndone(owned);
    return new BatchResult(applied, hasMore, applier.testImmutability());
  }

  private void onResult(ApplyBatch batch, BatchResult result, Listener listener) {
    applier.refresh();
    applier.setImmutable(result.immutableState());
    // The group may have decided to skip an entry while the batch was in flight.
    for (var skipped : state.log().skipped(batch.committed(), state.log().committed())) {
      if (skipped.isAfter(batch.after())) {
        requireNotApplied(skipped);
      }
    }
    RaftDispatchers.withCallbacksTogether(() -> {
      for (var applied : result.applied()) {
        applier.setLastApplied(applied.index());
        snapshots.applied(applied.entry());
        listener.applied(applied.index(), applied.entry(), applied.outcome());
      }
      return true;
    });
    isBatchPending = false;
    var continues = result.hasMore() || isRequestedAgain;
    if (!continues) {
      backlogAge.reset();
    }
    endAttempt(listener);
    if (continues) {
      applyCommitted(listener);
    }
  }

  private void endAttempt(Listener listener) {
    var hasFailed = applyRetry.recordResult();
    snapshots.takeIfDue();
    snapshots.unloadApplied();
    listener.attemptEnded(hasFailed);
  }

  /**
   * Throws an exception if the state machine modifies its state object in place, according to
   * {@link Applier#isChangedInPlace}. The failed command may then have left changes in that object.
   * A retry would apply these changes a second time, so the peer has to restart and rebuild its
   * state from the log.
   */
  private void requireUndone(Applier<?> owned) {
    var failed = owned.failedEntry().filter(FailedEntry::mayHaveChanged).orElse(null);
    if (failed != null && context.isChangedInPlace(owned.machineState())) {
      throw new IllegalStateException(
          state.id()
              + " can't undo the command at index "
              + failed.index()
              + ", because the state machine changes its state in place. After a restart, it"
              + " applies its log again. "
              + failed.reason());
    }
  }

  /**
   * Applies the next batch of entries, after the peer has handled the messages that arrived during
   * the previous batch.
   */
  public void continueApplying(Listener listener) {
    continueRequested = false;
    applyCommitted(listener);
  }
}
