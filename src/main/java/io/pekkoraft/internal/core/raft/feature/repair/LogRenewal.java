package io.pekkoraft.internal.core.raft.feature.repair;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.peer.PeerSetup;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Loaded;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.apply.KnownDifferences;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.NewStart;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.util.Optional;

/**
 * Replaces the whole log of a starting peer with a snapshot at a new, higher term and index. This
 * position is called the <em>new start</em>, and {@link NewStart} chooses it. If the peer's journal
 * (the storage for its term, vote and log) records that a new start is due, the role {@code
 * Recovering} runs this procedure before the peer becomes a follower.
 *
 * <p>The procedure is needed after an operator has recovered from a lost quorum by making one
 * surviving peer the only member of a new group. Applications use terms and indexes as fencing
 * tokens, which must keep increasing, so the new group must continue above all numbers that the
 * former group may have used.
 *
 * <p>The operator's recovery tool cannot create the snapshot, because the tool does not have the
 * application's state machine. The tool cannot renumber the entries either, because a command
 * handler can read the index of its entry, and might compute a different state with a different
 * index. Therefore the peer itself applies its whole log when it is next started, and takes a
 * snapshot at the new position. The snapshot takes effect with a single write to the journal. If
 * the peer crashes before that write is durable, it repeats the procedure.
 *
 * <p>The entries after the commit index are applied as well, because the former group's leader may
 * have committed them.
 *
 * <p>A newly bootstrapped group can need a new start too, for example if it replaces a deleted
 * group of the same name. Each of its initial peers then runs the same procedure on its empty log.
 */
public final class LogRenewal {
  /**
   * The maximum number of entries that one call of {@link #advance} applies. Between two calls,
   * other actors can use the peer's thread.
   */
  private static final int ENTRIES_PER_STEP = 256;

  private final PeerSetup setup;
  private final Recovered journal;
  private final PeerIdentity identity;
  private final LogPosition start;
  private final SnapshotFormat<Object> format;
  private final Applier<?> applier;
  private final RaftLog log;

  /**
   * Prepares to apply all entries in {@code journal}, which must record the peer's identity and a
   * new start.
   *
   * @param loaded the state that was loaded from the journal's snapshot; empty if the journal has
   *     no snapshot
   */
  @SuppressWarnings("unchecked") // The format matches the type of the machine's state.
  public LogRenewal(PeerSetup setup, Recovered journal, Optional<Loaded> loaded) {
    this.setup = setup;
    this.journal = journal;
    this.identity = journal.identity().orElseThrow();
    this.start = NewStart.positionAt(journal.newStart().orElseThrow());
    this.format = (SnapshotFormat<Object>) setup.format();
    this.applier = new Applier<>(setup.machine(), setup.codec(), setup::isChangedInPlace);
    this.log = new RaftLog(journal.base(), journal.entries());
    loaded.ifPresent(it -> applier.restore(it.state().at(it.meta().position())));
    // The store of a DiskStateMachine may be ahead of the log, whose entries are then outdated.
    if (loaded.isEmpty() || log.contains(loaded.get().meta().position())) {
      log.commitThrough(log.lastIndex());
    }
  }

  /**
   * Applies the next batch of entries.
   *
   * @return the request that makes the {@link SnapshotWriter} write the snapshot, or empty if more
   *     entries remain to be applied
   * @throws IllegalStateException if an entry cannot be applied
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
            captured
                .runtime()
                .withRestoredAt(start.index())
                .withDifferences(KnownDifferences.NONE)),
        ConfigurationFormat.encode(identity.group(), members));
  }

  /**
   * Returns the journal event that replaces the log with {@code snapshot} and moves the peer to the
   * new term and index.
   */
  public PeerEvent eventFor(SnapshotMeta snapshot) {
    return new PeerEvent.Compacted(identity, start.term(), Optional.empty(), 0, snapshot, start);
  }

  /**
   * Returns the state that the peer would recover from its journal once the event from {@link
   * #eventFor} is durable.
   */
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
