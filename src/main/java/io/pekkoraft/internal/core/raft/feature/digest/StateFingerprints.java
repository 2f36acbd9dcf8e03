package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.digest.StateFingerprint;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.event.Level;

/** Has the snapshot writer compute fingerprints of this peer's state, and delivers the results. */
public final class StateFingerprints implements PeerFeature {
  /** A larger state has no fingerprint, because each peer would read that much for each one. */
  private static final long MAX_STATE_BYTES = 32 << 20;

  private final PeerContext context;
  private final PeerState state;
  private final ApplierView applier;
  private final PeerSnapshots snapshots;

  /** The writer answers in the order of the requests. */
  private final Deque<Consumer<Optional<StateFingerprint>>> waiting = new ArrayDeque<>();

  public StateFingerprints(
      PeerContext context, PeerState state, ApplierView applier, PeerSnapshots snapshots) {
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.snapshots = snapshots;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(
        SnapshotProgress.Digested.class,
        result ->
            Optional.ofNullable(waiting.poll()).ifPresent(it -> it.accept(result.fingerprint())));
  }

  /**
   * Returns whether the current state may be compared with another. Fingerprints need format
   * version 10. A state between a skipped command and the entry that skips it may or may not
   * include that command. A state that a handler changes in place may change while it is read.
   */
  boolean areAvailable() {
    return applier.runtime().formatVersion() >= FormatVersions.OF_0_5_0
        && applier.mutations().found().isEmpty()
        && !state.log().isWithinSkip(applier.lastApplied());
  }

  /**
   * Passes the fingerprint of the current state and its timers to {@code callback}, on the peer's
   * thread. The result is empty if the state is too large or its format has no digest.
   */
  void compute(Consumer<Optional<StateFingerprint>> callback) {
    LogIndex index = applier.lastApplied();
    applier.freeze(
        frozen -> digest(frozen, index, callback),
        e -> {
          context
              .peerEventLog()
              .log(
                  Level.DEBUG,
                  "can't capture its state at index {}, so this state is not compared. Cause: {}",
                  index,
                  e.toString());
          callback.accept(Optional.empty());
        });
  }

  private void digest(
      ApplierView.Frozen frozen, LogIndex index, Consumer<Optional<StateFingerprint>> callback) {
    // A leader's snapshot may have replaced the state before it was frozen.
    boolean isRequested = applier.lastApplied().equals(index);
    long timers = applier.runtime().timers().digest();
    waiting.add(ofState ->
        callback.accept(
            ofState
                .filter(_ -> isRequested)
                // A copy of the state may hold a list where the state itself holds a set.
                .map(it -> (frozen.isCopy() ? it.withoutOrders() : it).plus(timers))));
    snapshots
        .workers()
        .writer()
        .tell(new SnapshotWriter.Digest(index, frozen.state(), MAX_STATE_BYTES));
  }

  /** Returns whether applying an entry of this kind can change the state or the timers. */
  static boolean mayChangeState(LogEntry.Kind kind) {
    return kind == LogEntry.Kind.COMMAND
        || kind == LogEntry.Kind.SESSION_COMMAND
        || kind == LogEntry.Kind.TIMER;
  }
}
