package io.pekkoraft.internal.core.raft.feature.repair;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.peer.PeerSetup;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.NewStart;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.util.Optional;

/**
 * Lets the only peer of a forced group continue at a {@link NewStart}. The tool that forces the
 * group lacks the state machine, and can't renumber the entries either, because their handlers have
 * seen their indexes. So the peer itself applies its whole log at its next start, and replaces it
 * by a snapshot at the new position. That takes effect with one write to the journal, and is
 * repeated after a crash.
 *
 * <p>The entries after the commit index are included, because a lost leader may have committed
 * them.
 *
 * <p>Each founder of a group that replaces a deleted one does the same with its empty log.
 */
public final class LogRenewal {
  /** Between so many entries, the peer lets other actors use its thread. */
  private static final int ENTRIES_PER_STEP = 256;

  private final PeerSetup setup;
  private final Recovered journal;
  private final PeerIdentity identity;
  private final LogPosition start;
  private final SnapshotFormat<Object> format;
  private final Applier<?> applier;
  private final RaftLog log;

  /**
   * @param loaded the state in the journal's snapshot, if it has one
   */
  @SuppressWarnings("unchecked") // The format matches the type of the machine's state.
  public LogRenewal(PeerSetup setup, Recovered journal, Optional<State> loaded) {
    this.setup = setup;
    this.journal = journal;
    this.identity = journal.identity().orElseThrow();
    this.start = NewStart.positionAt(journal.newStart().orElseThrow());
    this.format = (SnapshotFormat<Object>) setup.format();
    this.applier =
        new Applier<>(
            setup.machine(), setup.codec(), state -> Applier.isChangedInPlace(format, state));
    this.log = new RaftLog(journal.base(), journal.entries());
    loaded.ifPresent(
        state -> applier.restore(state.at(journal.snapshot().orElseThrow().position())));
    log.commitThrough(log.lastIndex());
  }

  /**
   * Applies the next entries.
   *
   * @return the request for the snapshot, once all entries are applied
   * @throws IllegalStateException if an entry can't be applied
   */
  public Optional<SnapshotWriter.Take> advance() {
    var hasMore =
        applier.applyCommitted(
            log, applied -> applied < ENTRIES_PER_STEP, (index, entry, outcome) -> {});
    var failed = applier.failedEntry();
    if (failed.isPresent()) {
      throw new IllegalStateException(
          "The entry at index "
              + failed.get().index()
              + " can't be applied. "
              + failed.get().reason());
    }
    return hasMore ? Optional.empty() : Optional.of(snapshotRequest());
  }

  private SnapshotWriter.Take snapshotRequest() {
    var captured = applier.captureState(format::freeze);
    var members = new VersionedConfiguration(start.index(), identity.initialConfiguration());
    return new SnapshotWriter.Take(
        new CapturedState(
            start,
            captured.machineState(),
            new SessionTable().encode(),
            captured.runtime().withRestoredAt(start.index())),
        ConfigurationFormat.encode(identity.group(), members));
  }

  /** The event that puts the snapshot into effect. */
  public PeerEvent eventFor(SnapshotMeta snapshot) {
    return new PeerEvent.Compacted(identity, start.term(), Optional.empty(), 0, snapshot, start);
  }

  /** What the peer would recover once that event is durable. */
  public Recovered journalWith(SnapshotMeta snapshot) {
    return new Recovered(
        start.term(),
        Optional.empty(),
        0,
        Optional.of(snapshot),
        start,
        new EntryList(),
        journal.identity(),
        journal.isComplete(),
        journal.journalLoss());
  }
}
