package io.pekkoraft.testkit;

import static java.util.stream.Collectors.toSet;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotTransfer;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks the rules of log replication (§5.3, §5.4) during a simulated run: Log Matching holds, a
 * leader has all committed entries, a committed entry is on the disks of a quorum, and a peer
 * acknowledges only entries that are on its disk.
 *
 * <p>It is one of the {@link Oracles}, the checkers that observe a run and fail it when a rule is
 * violated. It observes the messages that the peers send and the journal events that they sync. A
 * <em>position</em> is the term and index of a log entry.
 */
final class LogOracle {
  private final Oracles.Violations violations;
  private final DiskModels disks;
  private final ConfigurationOracle configurations;
  private final ElectionOracle elections;
  private final Map<LogIndex, Committed> committed = new HashMap<>();
  private final Map<Term, Map<LogIndex, LogPosition>> leaderLogs = new TreeMap<>();
  private final Map<LogPosition, Written> written = new HashMap<>();
  private final Map<Term, LogIndex> commitIndexes = new TreeMap<>();
  private final Map<SnapshotTransfer, LogPosition> transfers = new HashMap<>();
  private final Set<LogEntry> entriesForMachine = new HashSet<>();

  /**
   * What this oracle has recorded about a committed entry.
   *
   * @param term the term of the entry
   * @param committedInTerm the newest term that had a leader when this oracle first saw that the
   *     entry is committed. The entry was committed in this term or earlier, so the leaders of all
   *     later terms must have it
   */
  private record Committed(Term term, Term committedInTerm) {}

  /**
   * An entry that a peer has written to its disk, together with the term of the preceding entry in
   * that peer's log.
   */
  private record Written(LogEntry entry, Term previousTerm) {}

  LogOracle(
      Oracles.Violations violations,
      DiskModels disks,
      ConfigurationOracle configurations,
      ElectionOracle elections) {
    this.violations = violations;
    this.disks = disks;
    this.configurations = configurations;
    this.elections = elections;
  }

  /**
   * Returns the entry at the given position, or empty if no peer has ever written such an entry to
   * its disk.
   */
  Optional<LogEntry> entryAt(LogPosition position) {
    return Optional.ofNullable(written.get(position)).map(Written::entry);
  }

  /**
   * Returns the number of entries that leaders have appended for the state machine without a client
   * request, and that have reached a disk. These entries fire the state machine's timers (commands
   * that it has scheduled for later), record the elapsed time for the timers, or switch the group
   * to a newer version of the state machine. Redundant entries count only once (see {@link
   * #countIfForMachine}). {@link Oracles} fails a run if a log is longer than expected, and adds
   * this number to the expected length.
   */
  long entriesForMachine() {
    return entriesForMachine.size();
  }

  /**
   * Returns the state machine timers whose entry the group has been asked to skip. A timer fires
   * through a log entry, and the group can be asked to skip an entry that cannot be applied. A peer
   * that skips the entry does not apply the timer's command.
   */
  Set<TimerEntry> skippedTimers() {
    var skipped =
        written.values().stream()
            .map(Written::entry)
            .filter(entry -> entry.kind() == LogEntry.Kind.SKIP)
            .map(LogEntry::skipped)
            .collect(toSet());
    return written.entrySet().stream()
        .filter(at -> skipped.contains(at.getKey().index()))
        .map(at -> at.getValue().entry())
        .filter(entry -> entry.kind() == LogEntry.Kind.TIMER)
        .map(TimerEntry::of)
        .collect(toSet());
  }

  // Checks of the messages that peers send.

  void sent(PeerMessage message) {
    switch (message) {
      case AppendEntries append -> {
        checkAndRecordPositions(append);
        requireMonotonicCommitIndex(append);
      }
      case AppendAccepted accepted -> requireDurableEntries(accepted);
      case InstallSnapshot install ->
          transfers.put(install.chunk().transfer(), install.chunk().meta().position());
      case InstallSnapshotReply reply when reply.ack().decision() == Decision.INSTALLED ->
          requireDurable(
              reply.from(),
              transfers.get(reply.ack().transfer()),
              "an installed snapshot is durable");
      default -> {}
    }
  }

  /**
   * Checks that the positions in a leader's request agree with all entries that were committed in
   * an earlier term (§5.4.3). Also records these positions. If the leader has sent the position at
   * its commit index, the method records that entry as committed.
   */
  private void checkAndRecordPositions(AppendEntries append) {
    checkAndRecordPosition(append, append.previous());
    var index = append.previous().index();
    for (var entry : append.entries()) {
      index = index.next();
      checkAndRecordPosition(append, new LogPosition(entry.term(), index));
    }
    var position = logOf(append.term()).get(append.commitIndex());
    if (position != null) {
      recordCommitted(position);
    }
  }

  private void checkAndRecordPosition(AppendEntries append, LogPosition position) {
    var known = committed.get(position.index());
    violations.require(
        known == null
            || !append.term().isNewerThan(known.committedInTerm())
            || known.term().equals(position.term()),
        "Leader Completeness (§5.4.3): %s leads term %s with %s, but the committed entry is %s",
        append.from(),
        append.term(),
        position,
        known);
    logOf(append.term()).put(position.index(), position);
  }

  /** Returns the positions that the leader of the given term has sent, keyed by index. */
  private Map<LogIndex, LogPosition> logOf(Term term) {
    return leaderLogs.computeIfAbsent(term, t -> new HashMap<>());
  }

  private void requireMonotonicCommitIndex(AppendEntries append) {
    var before = commitIndexes.getOrDefault(append.term(), LogIndex.ZERO);
    violations.require(
        append.commitIndex().isAtLeast(before),
        "the commit index never decreases: %s lowered it from %s to %s",
        append.from(),
        before,
        append.commitIndex());
    commitIndexes.put(append.term(), append.commitIndex());
  }

  private void requireDurableEntries(AppendAccepted accepted) {
    var index = accepted.matchIndex();
    var known = committed.get(index);
    var position =
        logOf(accepted.term())
            .getOrDefault(index, known == null ? null : new LogPosition(known.term(), index));
    if (!index.equals(LogIndex.ZERO)) {
      requireDurable(
          accepted.from(), position, "an acknowledgement is sent only when it is durable");
    }
  }

  private void requireDurable(PeerId peer, LogPosition position, String rule) {
    var disk = disks.of(peer);
    violations.require(
        position != null && disk.heldInLastWrite(position),
        "%s: %s acknowledged %s, but that entry is not on its disk, where the log ends at %s",
        rule,
        peer,
        position,
        disk.lastIndex());
  }

  // Checks of the journal events that peers sync to their disks.

  void synced(PeerId peer, PeerEvent event) {
    var disk = disks.of(peer);
    var before = disk.term();
    if (event instanceof PeerEvent.LogTruncated truncated) {
      requireNotCommitted(peer, disk, truncated.first());
    } else if (event instanceof PeerEvent.EntriesAppended appended) {
      if (!appended.first().equals(disk.lastIndex().next())) {
        violations.require(
            false, "a log has no gaps: %s appends %s after %s", peer, event, disk.lastIndex());
        return;
      }
      requireLogMatching(peer, disk, appended);
    }
    configurations.synced(peer, event);
    disk.apply(event);
    violations.require(
        !before.isNewerThan(disk.term()),
        "terms never decrease: %s went from term %s to %s",
        peer,
        before,
        disk.term());
  }

  /**
   * Checks that a peer does not truncate a committed entry. An entry that was committed in a term
   * newer than the peer's term is exempt, because the peer may still follow an older leader that
   * does not have the entry.
   */
  private void requireNotCommitted(PeerId peer, PersistentState disk, LogIndex first) {
    for (var index = first; disk.lastIndex().isAtLeast(index); index = index.next()) {
      var known = committed.get(index);
      violations.require(
          known == null
              || known.committedInTerm().isNewerThan(disk.term())
              || !known.term().equals(disk.termAt(index)),
          "no committed entry is truncated: %s truncates the entry of term %s at %s",
          peer,
          disk.termAt(index),
          index);
    }
  }

  /**
   * Checks Log Matching (§5.3): on all disks, the same position holds the same entry, and the entry
   * before it has the same term. By induction, the logs are then equal up to that position.
   */
  private void requireLogMatching(
      PeerId peer, PersistentState disk, PeerEvent.EntriesAppended appended) {
    var index = appended.first();
    var previousTerm = disk.termAt(index.previous());
    for (var entry : appended.entries()) {
      var position = new LogPosition(entry.term(), index);
      var onThisDisk = new Written(entry, previousTerm);
      var firstWritten = written.putIfAbsent(position, onThisDisk);
      violations.require(
          firstWritten == null || firstWritten.equals(onThisDisk),
          "Log Matching (§5.3): the entry of %s at %s is %s, but another peer has %s",
          peer,
          position,
          onThisDisk,
          firstWritten);
      countIfForMachine(entry);
      previousTerm = entry.term();
      index = index.next();
    }
  }

  /**
   * Counts the entry toward {@link #entriesForMachine()} if it fires a timer, raises the state
   * machine's version, or is a clock entry, which records the elapsed time for pending timers. A
   * leader needs only one entry for each timer firing and version change, and one clock entry per
   * second of elapsed time. The entry's timestamp is therefore removed or rounded to seconds, so
   * that redundant entries are equal and count only once.
   */
  private void countIfForMachine(LogEntry entry) {
    if (entry.kind() == LogEntry.Kind.TIMER || entry.kind() == LogEntry.Kind.VERSION) {
      entriesForMachine.add(entry.withStamp(null));
    } else if (entry.kind() == LogEntry.Kind.CLOCK) {
      entriesForMachine.add(
          entry.withStamp(new EntryTimestamp(entry.stamp().elapsedMillis() / 1000, 0)));
    }
  }

  /** Records a committed entry, and checks that it is on the disks of a quorum (§5.3). */
  void recordCommitted(LogPosition position) {
    var commit = new Committed(position.term(), elections.newestTerm());
    if (committed.putIfAbsent(position.index(), commit) == null) {
      var holders =
          disks.peers().stream().filter(peer -> disks.of(peer).holds(position)).collect(toSet());
      violations.require(
          configurations.committedByQuorum(position, holders),
          "a committed entry is on the disks of a quorum: %s is only on the disks of %s",
          position,
          holders);
    }
  }

  /** Checks that a snapshot that a peer has installed does not contradict a committed entry. */
  void restored(PeerId peer, LogPosition position) {
    var known = committed.get(position.index());
    violations.require(
        known == null || known.term().equals(position.term()),
        "a snapshot has only committed entries: the snapshot of %s ends at %s, but the committed"
            + " entry at that index is %s",
        peer,
        position,
        known);
  }
}
