package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.FailedEntry;
import io.pekkoraft.internal.core.raft.rules.replication.CatchUpTarget;

/**
 * Applies a peer's committed entries to its state machine (§5.3), in batches of limited size and
 * duration. Between two batches the peer handles its other messages, so that a long backlog of
 * entries does not delay its replies to the leader.
 *
 * <p>If an entry cannot be applied, {@link ApplyRetry} retries it after a backoff. In some cases,
 * an operator can also make the group <em>skip</em> the failing command, for which the leader
 * appends a {@code SKIP} entry.
 */
public final class ApplyLoop {
  private static final SelfMessage CONTINUE = new SelfMessage.ContinueApplying();

  private final PeerContext context;
  private final PeerState state;
  private final Applier<?> applier;
  private final ApplyRetry applyRetry;
  private final PeerSnapshots snapshots;
  private final StateTrust trust;

  private final CatchUpTarget catchUpTarget;
  private boolean continueRequested;

  ApplyLoop(
      PeerContext context,
      PeerState state,
      Applier<?> applier,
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
   *
   * @return true if an entry could not be applied
   */
  public boolean applyCommitted(Applier.Listener listener) {
    if (applyRetry.isWaiting() || context.isDiskStateLagging() || !trust.mayApply()) {
      return false;
    }
    Invariant.check(
        state.log().committed().isAtLeast(applier.lastApplied()),
        "the applied index %d must not pass the commit index %d",
        applier.lastApplied().value(),
        state.log().committed().value());
    var startNanos = context.nanoTime();
    var limitNanos = context.settings().heartbeatInterval().toNanos() / 2;
    var hasMore =
        RaftDispatchers.withCallbacksTogether(() ->
            applier.applyCommitted(
                state.log(),
                appliedCount ->
                    appliedCount < context.settings().limits().maxApplyBatch()
                        && context.nanoTime() - startNanos < limitNanos
                        && !context.isDiskStateLagging()
                        && trust.mayApply(),
                (index, entry, outcome) -> {
                  snapshots.applied(entry);

                  listener.applied(index, entry, outcome);
                }));
    applier.failedEntry().filter(FailedEntry::mayHaveChanged).ifPresent(this::requireUndone);
    if (hasMore && !continueRequested) {
      continueRequested = true;
      context.actor().getSelf().tell(CONTINUE);
    }
    var hasFailed = applyRetry.recordResult();
    snapshots.takeIfDue();
    snapshots.unloadApplied();
    return hasFailed;
  }

  /**
   * Throws an exception if the state machine modifies its state object in place, according to
   * {@link Applier#isChangedInPlace}. The failed command may then have left changes in that object.
   * A retry would apply these changes a second time, so the peer has to restart and rebuild its
   * state from the log.
   */
  private void requireUndone(FailedEntry failed) {
    if (context.isChangedInPlace(applier.machineState())) {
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
   *
   * @return true if an entry could not be applied
   */
  public boolean continueApplying(Applier.Listener listener) {
    continueRequested = false;
    return applyCommitted(listener);
  }
}
