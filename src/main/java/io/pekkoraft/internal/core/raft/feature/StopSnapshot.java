package io.pekkoraft.internal.core.raft.feature;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.SnapshotBeforeStop;
import java.time.Duration;
import org.apache.pekko.Done;

/**
 * Takes a snapshot before an orderly stop. The peer is probably restarted with another release. If
 * that release has changed a handler without raising the state machine's version, a replay of the
 * log would change results that were already acknowledged.
 *
 * <p>The request is repeated by a timer until the journal durably names a snapshot with all
 * commands that the peer had when the request arrived. The sender limits the total time.
 */
final class StopSnapshot implements PeerFeature {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  /** How many heartbeat intervals a peer waits to learn that its last entries are committed. */
  private static final int HEARTBEATS_FOR_COMMIT = 2;

  private enum Step {
    IDLE,
    APPLYING,
    TAKING,
    STORING
  }

  private final Peer peer;
  private Step step = Step.IDLE;
  private LogIndex target = LogIndex.ZERO;
  private long requestedAtNanos;
  private long lastEvent;

  StopSnapshot(Peer peer) {
    this.peer = peer;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(SnapshotBeforeStop.class, this::onRequest);
  }

  private void onRequest(SnapshotBeforeStop request) {
    if (advance()) {
      step = Step.IDLE;
      request.replyTo().tell(Done.done());
    } else {
      peer.context().timers().startSingleTimer(request, request, POLL_INTERVAL);
    }
  }

  /** Returns true if the snapshot is in effect, is not needed, or cannot be taken. */
  private boolean advance() {
    if (peer.context().isWriteThrough() || peer.state().isSnapshotLost()) {
      return true;
    }
    if (step == Step.IDLE) {
      target = peer.state().log().lastIndex();
      requestedAtNanos = peer.context().nanoTime();
      step = Step.APPLYING;
    }
    if (step == Step.APPLYING && !awaitsEntries() && !peer.snapshots().isTaking()) {
      LogIndex changed = peer.applier().lastChanged();
      if (changed.isAfter(LogIndex.ZERO) && !peer.snapshots().includes(changed)) {
        peer.snapshots().takeIfApplied(changed);
      }
      step = Step.TAKING;
    }
    if (step == Step.TAKING && !peer.snapshots().isTaking()) {
      lastEvent = peer.persistence().lastStagedEvent();
      step = Step.STORING;
    }
    return step == Step.STORING && peer.persistence().isDurable(lastEvent);
  }

  /**
   * Returns true while an acknowledged command may be missing from the state. A follower learns
   * only from the next heartbeat that the leader's last command is committed.
   */
  private boolean awaitsEntries() {
    LogIndex applied = peer.applier().lastApplied();
    if (applied.isAtLeast(target)
        || peer.trust().quarantine().isPresent()
        || peer.applyRetry().failedEntry().isPresent()) {
      return false;
    }
    long limit = HEARTBEATS_FOR_COMMIT * peer.context().settings().heartbeatInterval().toNanos();
    return peer.state().log().committed().isAfter(applied)
        || peer.context().nanoTime() - requestedAtNanos < limit;
  }
}
