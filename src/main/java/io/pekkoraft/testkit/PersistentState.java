package io.pekkoraft.testkit;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The model that the {@link Oracles} (the checkers that observe a simulated run) keep of one peer's
 * disk: the persistent state of Figure 2 of the Raft paper, the group id, and the configurations.
 * The model is derived from the journal events that the simulated disk has synced, so it does not
 * include writes that are not durable yet.
 *
 * <p>A <em>position</em> is the term and index of a log entry. The <em>incarnation</em> identifies
 * the life of a peer on one disk, so that the group can recognize a peer that has returned with an
 * empty disk.
 */
final class PersistentState {
  private final List<LogEntry> entries = new ArrayList<>();
  private final Map<Term, PeerId> votes = new TreeMap<>();
  private LogPosition base = LogPosition.ORIGIN;
  private Term term = Term.ZERO;

  /** The positions that the last write removed from the log by truncation or compaction. */
  private final Set<LogPosition> removed = new HashSet<>();

  private final TreeMap<LogIndex, Configuration> configurations = new TreeMap<>();
  private GroupId group = GroupId.NONE;
  private boolean hasIncarnationMismatch;
  private boolean isIncomplete;
  private Optional<SnapshotId> snapshot = Optional.empty();
  private Optional<Incarnation> incarnation = Optional.empty();

  /**
   * Creates the model of a disk that has no events yet.
   *
   * @param founders the initial configuration, which applies until an event on the disk sets
   *     another configuration
   */
  PersistentState(Configuration founders) {
    configurations.put(LogIndex.ZERO, founders);
  }

  /**
   * Returns the model of an empty disk that has replaced a lost disk. The model has a placeholder
   * incarnation that the group does not know.
   */
  static PersistentState ofEmptyDisk() {
    var state = new PersistentState(Configuration.NONE);
    state.incarnation = Optional.of(Incarnation.of(0));
    return state;
  }

  /**
   * Marks the start of a new journal write, and forgets the positions that the previous write
   * removed. Called before the events of the write are applied.
   */
  void beginWrite() {
    removed.clear();
  }

  void apply(PeerEvent event) {
    switch (event) {
      case PeerEvent.PeerCreated created -> incarnation = Optional.of(created.incarnation());
      case PeerEvent.IncarnationMismatch _ -> hasIncarnationMismatch = true;
      case PeerEvent.GroupJoined joined -> {
        group = joined.group();
        configurations.put(LogIndex.ZERO, joined.initialConfiguration());
      }
      case PeerEvent.GroupForced forced -> {
        group = forced.identity().group();
        configurations.clear();
        configurations.put(base.index(), forced.identity().initialConfiguration());
      }
      case PeerEvent.TermStarted started -> term = started.term();
      case PeerEvent.VoteCast cast -> {
        term = cast.term();
        votes.put(term, cast.candidate());
      }
      case PeerEvent.EntriesAppended appended -> append(appended.entries());
      case PeerEvent.LogTruncated truncated -> {
        for (var index = truncated.first(); lastIndex().isAtLeast(index); index = index.next()) {
          removed.add(new LogPosition(termAt(index), index));
        }
        entries.subList(offsetOf(truncated.first()), entries.size()).clear();
        configurations.tailMap(truncated.first(), true).clear();
      }
      case PeerEvent.Completeness completeness -> isIncomplete = !completeness.isComplete();
      case PeerEvent.Compacted compacted -> {
        snapshot = Optional.of(compacted.snapshot().id());
        compact(compacted.base());
        var included = ConfigurationFormat.decode(group, compacted.snapshot().configuration());
        var snapshotIndex = compacted.snapshot().position().index();
        // The snapshot contains the configuration that is in effect at the snapshot's index. The
        // version of a configuration is normally the index of its log entry. Remove any
        // configuration between that version and the snapshot's index. Such a configuration can
        // come from a conflicting entry of this peer, which a snapshot from the leader has
        // replaced.
        configurations.headMap(snapshotIndex, true).tailMap(included.version(), false).clear();
        configurations.put(included.version(), included.configuration());
      }
      case PeerEvent.NewStartDue _, PeerEvent.LeasePromised _ -> {}
    }
  }

  private void append(EntryBatch batch) {
    for (var entry : batch) {
      entries.add(entry);
      if (entry.kind() == LogEntry.Kind.CONFIGURATION) {
        configurations.put(lastIndex(), ConfigurationFormat.decode(entry.payload()));
      }
    }
  }

  boolean isIncomplete() {
    return isIncomplete;
  }

  void markIncomplete() {
    isIncomplete = true;
  }

  /**
   * Returns true if the peer is marked as having lost the end of its log, or if the snapshot that
   * its journal refers to is missing from {@code files}.
   */
  boolean isDamaged(SimulatedSnapshots files) {
    return isIncomplete || snapshot.filter(id -> !files.contains(id)).isPresent();
  }

  boolean hasGroup() {
    return !group.equals(GroupId.NONE);
  }

  boolean hasIncarnationMismatch() {
    return hasIncarnationMismatch;
  }

  /** Returns the last configuration in the log, whether or not it is committed (§6). */
  Configuration configuration() {
    return configurations.lastEntry().getValue();
  }

  /**
   * Returns the configuration that is in effect at {@code index}, followed by all later
   * configurations.
   */
  Stream<Configuration> configurationsFrom(LogIndex index) {
    var inUse = configurations.floorKey(index);
    return configurations.tailMap(inUse == null ? index : inUse, true).values().stream();
  }

  /**
   * Returns the version (the log index) of the last configuration before {@code index}, or 0 if
   * there is no such configuration.
   */
  LogIndex versionBefore(LogIndex index) {
    var before = configurations.lowerKey(index);
    return before == null ? LogIndex.ZERO : before;
  }

  /**
   * Returns true if the incarnation that the configuration records for {@code peer} is the
   * incarnation of this disk. Also returns true if the configuration records no incarnation for the
   * peer, or if the disk's incarnation is unknown.
   */
  boolean isKnownTo(Configuration configuration, PeerId peer) {
    var named = configuration.incarnationOf(peer);
    return named.isEmpty() || incarnation.isEmpty() || named.equals(incarnation);
  }

  private void compact(LogPosition through) {
    var discarded = Math.min(entries.size(), offsetOf(through.index()) + 1);
    for (var i = 0; i < discarded; i++) {
      removed.add(new LogPosition(entries.get(i).term(), base.index().plus(i + 1L)));
    }
    entries.subList(0, discarded).clear();
    base = through;
  }

  private int offsetOf(LogIndex index) {
    return (int) (index.value() - base.index().value() - 1);
  }

  Term term() {
    return term;
  }

  /**
   * Returns true if this model has recorded a vote for {@code candidate} in the given term. Votes
   * of older terms count, because one write may contain both a vote and a newer term.
   */
  boolean holdsVote(Term inTerm, PeerId candidate) {
    return candidate.equals(votes.get(inTerm));
  }

  /**
   * Returns true if the log contained the position at any point during the last write. This differs
   * from {@link #holds}, because one write may both append and truncate an entry. The peer may
   * still acknowledge such an entry when the write completes.
   */
  boolean heldInLastWrite(LogPosition position) {
    return holds(position) || removed.contains(position);
  }

  boolean isCompacted(LogIndex index) {
    return base.index().isAtLeast(index);
  }

  LogIndex lastIndex() {
    return base.index().plus(entries.size());
  }

  /**
   * Returns true if the position is in the log or is covered by the snapshot. For an index that
   * lies before the last compacted entry, the term is not compared, because a snapshot contains
   * only committed entries.
   */
  boolean holds(LogPosition position) {
    return base.index().isAfter(position.index())
        || (lastIndex().isAtLeast(position.index())
            && termAt(position.index()).equals(position.term()));
  }

  Term termAt(LogIndex index) {
    return index.equals(base.index()) ? base.term() : entries.get(offsetOf(index)).term();
  }
}
