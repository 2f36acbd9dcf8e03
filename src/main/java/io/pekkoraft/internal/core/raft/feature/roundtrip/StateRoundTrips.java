package io.pekkoraft.internal.core.raft.feature.roundtrip;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.StateFault;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotChecked;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotRestorable;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Restorable;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Checks early that a peer could restore the state of its state machine from a snapshot.
 *
 * <p>Every new snapshot is verified by reading it back, but the first snapshot may be taken only
 * after tens of thousands of commands. Without this check, a developer might not learn until
 * production that a field of the state cannot be deserialized. The peer therefore asks its {@link
 * SnapshotWriter} for a round trip: the writer serializes the state in memory and reads it back.
 * The first round trip follows the first command. Further round trips run whenever the state has
 * changed and a pause has elapsed. The pause doubles with each check, up to one minute. A large
 * state extends the pause, even beyond one minute, so that the checks use at most about 1% of one
 * processor. A check that fails because of the state is recorded in {@link StateFault}, which
 * reports it in the peer's status.
 *
 * <p>A state of more than 8 MiB is not checked in memory, because the copy would need too much time
 * and memory. Such a state is checked only when a snapshot is verified. A group with few commands
 * might take no snapshot for months, so the peer takes a snapshot if a change to a large state has
 * remained unchecked for an hour.
 *
 * <p>The groups of the event store (this library's replicated Pekko Persistence journal) are not
 * checked, because their state contains no application classes.
 */
public final class StateRoundTrips implements PeerFeature {
  private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(10).toNanos();
  private static final long MAX_PAUSE_NANOS = Duration.ofMinutes(1).toNanos();
  private static final long MAX_UNCHECKED_NANOS = Duration.ofHours(1).toNanos();

  /**
   * The minimum pause between two checks, in nanoseconds per byte of the serialized state. For a
   * state of 1 MB, the pause is at least 10 s.
   */
  private static final long PAUSE_NANOS_PER_BYTE = 10_000;

  private final PeerContext context;
  private final ApplierView applier;
  private final PeerSnapshots snapshots;
  private final StateFault fault;
  private final long maxBytes;
  private final boolean isEnabled;

  private boolean isChecking;

  /** True if a command has been applied since the last check started. */
  private boolean hasChanged;

  private long pauseNanos = FIRST_PAUSE_NANOS;
  private long notBeforeNanos;

  /** The serialized size in bytes of the last state that passed the check. */
  private long stateBytes;

  /**
   * The snapshot that is expected to check a state that could not be checked in memory; null if the
   * peer is not waiting for such a snapshot.
   */
  private @Nullable AwaitedSnapshot awaited;

  /**
   * A future snapshot that is expected to verify a state that could not be checked in memory,
   * normally because it is too large.
   *
   * @param index the last entry that was applied to the unchecked state. The snapshot must include
   *     this entry
   * @param deadlineNanos the time at which the peer tries to take a snapshot itself if no snapshot
   *     includes {@code index} yet
   */
  private record AwaitedSnapshot(LogIndex index, long deadlineNanos) {}

  public StateRoundTrips(
      PeerContext context, ApplierView applier, PeerSnapshots snapshots, StateFault fault) {
    this.context = context;
    this.applier = applier;
    this.snapshots = snapshots;
    this.fault = fault;
    this.maxBytes = context.settings().limits().roundTripMaxBytes();
    this.isEnabled = maxBytes > 0 && context.diskState().isEmpty();
    this.notBeforeNanos = context.nanoTime();
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(Restorable.class, this::onRestorable);
    handlers.add(NotRestorable.class, this::onNotRestorable);
    handlers.add(NotChecked.class, result -> awaitSnapshot());
  }

  @Override
  public void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    hasChanged |=
        entry.kind() == LogEntry.Kind.COMMAND
            || entry.kind() == LogEntry.Kind.SESSION_COMMAND
            || entry.kind() == LogEntry.Kind.TIMER;
  }

  @Override
  public void onStateChanged() {
    checkIfDue();
  }

  // Heartbeats also trigger the check, so that a check that had to wait for the pause still runs if
  // no further command arrives.

  @Override
  public void onHeartbeat() {
    checkIfDue();
  }

  @Override
  public void onPeerMessage(PeerMessage message) {
    checkIfDue();
  }

  private void checkIfDue() {
    if (awaited != null) {
      takeSnapshotIfOverdue(awaited);
      return;
    }
    if (!isEnabled || !hasChanged || isChecking || context.nanoTime() - notBeforeNanos < 0) {
      return;
    }
    hasChanged = false;
    if (snapshots.inEffect().filter(meta -> meta.length() > maxBytes).isPresent()) {
      awaitSnapshot();
      return;
    }
    isChecking = true;
    applier.freeze(
        frozen ->
            snapshots
                .workers()
                .writer()
                .tell(new SnapshotWriter.Check(applier.lastApplied(), frozen.state(), maxBytes)),
        e ->
            onNotRestorable(
                new NotRestorable(
                    applier.lastApplied(), "SnapshotFormat.freeze threw " + e.getMessage())));
  }

  private void awaitSnapshot() {
    awaited = new AwaitedSnapshot(applier.lastApplied(), context.nanoTime() + MAX_UNCHECKED_NANOS);
    startPause();
  }

  private void takeSnapshotIfOverdue(AwaitedSnapshot snapshot) {
    if (snapshots.includes(snapshot.index())) {
      awaited = null;
    } else if (context.nanoTime() - snapshot.deadlineNanos() >= 0) {
      awaited = null;
      snapshots.renew();
      startPause();
    }
  }

  private void onRestorable(Restorable result) {
    stateBytes = result.bytes();
    fault.clear();
    startPause();
  }

  /**
   * Records that the state cannot be restored, and logs an error unless the fault is already known.
   * The {@link SnapshotWriter} sends this message when a round trip or a snapshot has failed
   * because of the state.
   */
  private void onNotRestorable(NotRestorable result) {
    var wasKnown = fault.problem().isPresent();
    fault.found(result.index(), result.reason());
    if (!wasKnown) {
      fault.problem().ifPresent(it -> context.peerEventLog().log(Level.ERROR, "{}", it));
    }
    startPause();
  }

  private void startPause() {
    isChecking = false;
    notBeforeNanos = context.nanoTime() + Math.max(pauseNanos, stateBytes * PAUSE_NANOS_PER_BYTE);
    pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
  }
}
