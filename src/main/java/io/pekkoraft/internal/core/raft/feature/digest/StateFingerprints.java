package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.internal.core.common.digest.StateFingerprint;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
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
  private final Applier<?> applier;
  private final PeerSnapshots snapshots;

  /** The writer answers in the order of the requests. */
  private final Deque<Consumer<Optional<StateFingerprint>>> waiting = new ArrayDeque<>();

  public StateFingerprints(
      PeerContext context, PeerState state, Applier<?> applier, PeerSnapshots snapshots) {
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
    Object frozen;
    try {
      frozen = context.format().freeze(applier.machineState());
    } catch (RuntimeException e) {
      context
          .peerEventLog()
          .log(
              Level.DEBUG,
              "can't capture its state at index {}, so this state is not compared. Cause: {}",
              applier.lastApplied(),
              e.toString());
      callback.accept(Optional.empty());
      return;
    }
    long timers = applier.runtime().timers().digest();
    // A copy of the state may hold a list where the state itself holds a set.
    @SuppressWarnings("ReferenceEquality")
    var isCopy = frozen != applier.machineState();
    waiting.add(ofState ->
        callback.accept(ofState.map(it -> (isCopy ? it.withoutOrders() : it).plus(timers))));
    snapshots
        .workers()
        .writer()
        .tell(new SnapshotWriter.Digest(applier.lastApplied(), frozen, MAX_STATE_BYTES));
  }

  /** Returns whether applying an entry of this kind can change the state or the timers. */
  static boolean mayChangeState(LogEntry.Kind kind) {
    return kind == LogEntry.Kind.COMMAND
        || kind == LogEntry.Kind.SESSION_COMMAND
        || kind == LogEntry.Kind.TIMER;
  }
}
