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
 * Applies committed entries (§5.3) in batches of limited size and duration. Between two batches the
 * peer handles its other messages, so that a long log does not delay its replies to the leader.
 */
public final class ApplyLoop {
  private static final SelfMessage CONTINUE = new SelfMessage.ContinueApplying();

  private final PeerContext context;
  private final PeerState state;
  private final Applier<?> applier;
  private final ApplyRetry applyRetry;
  private final PeerSnapshots snapshots;

  private final CatchUpTarget catchUpTarget;
  private boolean continueRequested;

  ApplyLoop(
      PeerContext context,
      PeerState state,
      Applier<?> applier,
      ApplyRetry applyRetry,
      PeerSnapshots snapshots) {
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.applyRetry = applyRetry;
    this.snapshots = snapshots;

    this.catchUpTarget = new CatchUpTarget(context.settings().limits().lagThreshold());
  }

  /** Records the leader's commit index. With a full disk, any lag counts, because it will last. */
  public void recordLeaderCommit(LogIndex committed) {
    var lag = committed.value() - applier.lastApplied().value();
    catchUpTarget.commitAnnounced(committed, context.isDiskFull() ? Long.MAX_VALUE : lag);
  }

  /**
   * The index that this peer has to apply before it has caught up. The group's commit index is not
   * known until an entry of the current term is committed (§8). Until then, the target is at least
   * the last index of the log.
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
   * Checks that this peer has not applied a command that the group skips. If this peer has applied
   * the command, its state differs from that of the other peers.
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
   * Applies committed entries, unless the next entry has failed and its retry backoff has not
   * ended.
   *
   * @return whether an entry could not be applied
   */
  public boolean applyCommitted(Applier.Listener listener) {
    if (applyRetry.isWaiting() || context.isDiskStateLagging()) {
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
        RaftDispatchers.withCallbacksTogether(
            () ->
                applier.applyCommitted(
                    state.log(),
                    appliedCount ->
                        appliedCount < context.settings().limits().maxApplyBatch()
                            && context.nanoTime() - startNanos < limitNanos
                            && !context.isDiskStateLagging(),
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
   * Checks that a failed entry has left no change in the state. If the state is changed in place,
   * the next attempt would apply the command a second time.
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

  /** Applies further entries after the peer has handled the messages that arrived meanwhile. */
  public boolean continueApplying(Applier.Listener listener) {
    continueRequested = false;
    return applyCommitted(listener);
  }
}
