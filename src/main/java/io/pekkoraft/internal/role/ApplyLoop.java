package io.pekkoraft.internal.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftEvent;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.apply.Applier;
import io.pekkoraft.internal.apply.Applier.CapturedState;
import io.pekkoraft.internal.protocol.SelfMessage;
import io.pekkoraft.internal.replication.CatchUpTarget;
import io.pekkoraft.internal.util.SafetyViolation;
import java.util.Collections;
import java.util.SortedMap;

/**
 * Applies committed entries (§5.3) for a limited time and continues later, so that a long log does
 * not keep the peer from handling messages of its leader.
 */
final class ApplyLoop {
  private static final SelfMessage CONTINUE = new SelfMessage.ContinueApplying();

  private final Peer peer;
  private final PeerState state;
  private final Applier<?> applier;
  private final SnapshotFormat<Object> format;
  private final CatchUpTarget catchUpTarget;
  private SortedMap<String, String> unavailableParts = Collections.emptySortedMap();
  private boolean continueRequested;

  ApplyLoop(Peer peer, SnapshotFormat<Object> format) {
    this.peer = peer;
    this.state = peer.state();
    this.applier = peer.applier();
    this.format = format;
    this.catchUpTarget = new CatchUpTarget(peer.settings().monitoring().lagThreshold());
  }

  /** Records the leader's commit index. */
  void heardCommitted(LogIndex committed) {
    catchUpTarget.commitAnnounced(committed, committed.value() - applier.lastApplied().value());
  }

  /**
   * The index that this peer has to apply before it has caught up. Until an entry of its own term
   * is committed, a leader does not know the commit index (§8). While the commit index is not
   * known, the target is at least the last index of the log.
   */
  LogIndex catchUpTarget() {
    var log = state.log();
    var isKnown = log.at(log.committed()).term().equals(state.term());
    return isKnown ? catchUpTarget.index() : log.lastIndex().max(catchUpTarget.index());
  }

  /**
   * @return whether the commit index has changed
   */
  boolean commitThrough(LogIndex index) {
    var before = state.log().committed();
    if (!state.commitThrough(index)) {
      return false;
    }
    state.log().skipped(before, index).forEach(this::requireNotApplied);
    return true;
  }

  /**
   * Checks that this peer has not applied a command that the group skips. If it has, its state
   * differs from that of the other peers.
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
    if (peer.snapshots()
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
   * Applies committed entries, unless the next one has failed and its retry backoff has not ended.
   *
   * @return whether an entry could not be applied
   */
  boolean applyCommitted(Applier.Listener listener) {
    if (peer.applyRetry().isWaiting()) {
      return false;
    }
    var began = peer.nanoTime();
    var limit = peer.settings().heartbeatInterval().toNanos() / 2;
    var more =
        applier.applyCommitted(
            state.log(),
            done -> done < peer.settings().maxApplyBatch() && peer.nanoTime() - began < limit,
            (index, entry, outcome) -> {
              peer.snapshots().applied(entry);
              peer.consistencyCheck().applied(index, entry);
              listener.applied(index, entry, outcome);
            });
    if (more && !continueRequested) {
      continueRequested = true;
      peer.context().getSelf().tell(CONTINUE);
    }
    var failed = peer.applyRetry().recordResult();
    peer.snapshots().takeIfDue();
    reportUnavailableParts();
    return failed;
  }

  /** Applies further entries after the peer has handled the messages that arrived meanwhile. */
  boolean continueApplying(Applier.Listener listener) {
    continueRequested = false;
    return applyCommitted(listener);
  }

  private void reportUnavailableParts() {
    var now = applier.unavailableParts();
    if (now != unavailableParts) { // The state machine returns the same map until the parts change.
      now.forEach(
          (part, reason) -> {
            if (!reason.equals(unavailableParts.get(part))) {
              peer.publish(new RaftEvent.PartUnavailable(state.group(), state.id(), part, reason));
            }
          });
      unavailableParts = now;
    }
  }

  /** Captures the replicated state for a snapshot (§7). */
  CapturedState captureState() {
    return applier.captureState(format::freeze);
  }

  /** A copy or view of the state machine's current state that later commands do not change. */
  Object frozenState() {
    return applier.freeze(format::freeze);
  }
}
