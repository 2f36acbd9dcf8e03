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
 * A peer's persistent state (Figure 2), its group id and its configurations, derived from the
 * events on its disk.
 */
final class PersistentState {
  private final List<LogEntry> entries = new ArrayList<>();
  private final Map<Term, PeerId> votes = new TreeMap<>();
  private LogPosition base = LogPosition.ORIGIN;
  private Term term = Term.ZERO;

  /** The positions that the last write truncated or compacted. */
  private final Set<LogPosition> removed = new HashSet<>();

  private final TreeMap<LogIndex, Configuration> configurations = new TreeMap<>();
  private GroupId group = GroupId.NONE;
  private boolean hasIncarnationMismatch;
  private boolean isIncomplete;
  private Optional<SnapshotId> snapshot = Optional.empty();
  private Optional<Incarnation> incarnation = Optional.empty();

  /**
   * @param founders the configuration that applies until an event on the disk sets another one
   */
  PersistentState(Configuration founders) {
    configurations.put(LogIndex.ZERO, founders);
  }

  /**
   * The state of an empty disk that has replaced a lost disk. Its incarnation is one that the group
   * does not know.
   */
  static PersistentState ofEmptyDisk() {
    var state = new PersistentState(Configuration.NONE);
    state.incarnation = Optional.of(Incarnation.of(0));
    return state;
  }

  /** Called before the events of a write are applied. */
  void beginWrite() {
    removed.clear();
  }

  void apply(PeerEvent event) {
    if (event instanceof PeerEvent.PeerCreated created) {
      incarnation = Optional.of(created.incarnation());
    } else if (event instanceof PeerEvent.IncarnationMismatch) {
      hasIncarnationMismatch = true;
    } else if (event instanceof PeerEvent.GroupJoined joined) {
      group = joined.group();
      configurations.put(LogIndex.ZERO, joined.initialConfiguration());
    } else if (event instanceof PeerEvent.GroupForced forced) {
      group = forced.identity().group();
      configurations.clear();
      configurations.put(base.index(), forced.identity().initialConfiguration());
    } else if (event instanceof PeerEvent.TermStarted started) {
      term = started.term();
    } else if (event instanceof PeerEvent.VoteCast cast) {
      term = cast.term();
      votes.put(term, cast.candidate());
    } else if (event instanceof PeerEvent.EntriesAppended appended) {
      append(appended.entries());
    } else if (event instanceof PeerEvent.LogTruncated truncated) {
      for (var index = truncated.first(); lastIndex().isAtLeast(index); index = index.next()) {
        removed.add(new LogPosition(termAt(index), index));
      }
      entries.subList(offsetOf(truncated.first()), entries.size()).clear();
      configurations.tailMap(truncated.first(), true).clear();
    } else if (event instanceof PeerEvent.Completeness completeness) {
      isIncomplete = !completeness.isComplete();
    } else if (event instanceof PeerEvent.Compacted compacted) {
      snapshot = Optional.of(compacted.snapshot().id());
      compact(compacted.base());
      var included = ConfigurationFormat.decode(group, compacted.snapshot().configuration());
      var snapshotIndex = compacted.snapshot().position().index();
      // An installed snapshot may replace conflicting entries, so remove their configurations.
      configurations.headMap(snapshotIndex, true).tailMap(included.version(), false).clear();
      configurations.put(included.version(), included.configuration());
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

  /** Whether the end of the log or the snapshot in effect is lost. */
  boolean isDamaged(SimulatedSnapshots files) {
    return isIncomplete || snapshot.filter(id -> !files.contains(id)).isPresent();
  }

  boolean hasGroup() {
    return !group.equals(GroupId.NONE);
  }

  boolean hasIncarnationMismatch() {
    return hasIncarnationMismatch;
  }

  /** The last configuration in the log, committed or not (§6). */
  Configuration configuration() {
    return configurations.lastEntry().getValue();
  }

  /** The configuration in use at {@code index}, and all later ones. */
  Stream<Configuration> configurationsFrom(LogIndex index) {
    var inUse = configurations.floorKey(index);
    return configurations.tailMap(inUse == null ? index : inUse, true).values().stream();
  }

  /**
   * The version (the log index) of the last configuration before {@code index}, or 0 if there is
   * none.
   */
  LogIndex versionBefore(LogIndex index) {
    var before = configurations.lowerKey(index);
    return before == null ? LogIndex.ZERO : before;
  }

  /**
   * Whether the configuration names the incarnation of this disk for {@code peer}. Also true if the
   * configuration names no incarnation for the peer, or if the disk's incarnation is unknown.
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
   * Whether this vote was ever written to the disk. Votes of older terms count, because one write
   * may contain both a vote and a newer term.
   */
  boolean holdsVote(Term inTerm, PeerId candidate) {
    return candidate.equals(votes.get(inTerm));
  }

  /**
   * Whether the log held the position at any moment of the last write. One write may both append
   * and truncate an entry.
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
   * Whether the position is in the log or in the snapshot. For an index within the snapshot, the
   * term is not compared, because a snapshot holds only committed entries.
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
