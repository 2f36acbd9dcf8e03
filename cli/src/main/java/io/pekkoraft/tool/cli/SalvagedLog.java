package io.pekkoraft.tool.cli;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reconstructs the usable part of a peer's Raft log from a damaged journal, for {@code recover
 * --salvage-to}. The journal is the node's write-ahead log, in which each change of the peer's Raft
 * log is stored as an event. The usable entries start after an intact snapshot, or at the beginning
 * of the log, and continue until a journal event is missing or corrupt.
 *
 * <p>The missing or corrupt event may have replaced entries (§5.3), so later entries are not
 * appended to those that were read before that event, even if their indexes fit. For example, if
 * the peer has no snapshot, and entries 1 to 10 are followed by a corrupt event and then by entries
 * 11 to 20, only entries 1 to 10 are salvaged.
 */
final class SalvagedLog implements PeerEventListener {
  private static final int ENTRIES_PER_EVENT = 64;

  private final Optional<SnapshotMeta> snapshot;
  private final LogPosition base;
  private final List<LogEntry> entries = new ArrayList<>();
  private LogIndex lastSeen = LogIndex.ZERO;
  private boolean isAfterGap;

  /**
   * True if the journal's entry at the snapshot's index has a different term than the snapshot. The
   * entries that follow such an entry must be discarded (§7).
   */
  private boolean contradictsSnapshot;

  SalvagedLog(Optional<SnapshotMeta> snapshot) {
    this.snapshot = snapshot;
    this.base = snapshot.map(SnapshotMeta::position).orElse(LogPosition.ORIGIN);
  }

  @Override
  public void apply(PeerEvent event) {
    if (event instanceof PeerEvent.EntriesAppended appended) {
      truncateFrom(appended.first());
      appended.entries().forEach(this::append);
    } else if (event instanceof PeerEvent.LogTruncated truncated) {
      truncateFrom(truncated.first());
    } else if (event instanceof PeerEvent.Compacted compacted) {
      lastSeen = lastSeen.max(compacted.snapshot().position().index());
      contradictsSnapshot &= !compacted.snapshot().position().equals(base);
    }
  }

  @Override
  public void damage(String reason) {
    isAfterGap = !entries.isEmpty();
  }

  private void truncateFrom(LogIndex first) {
    lastSeen = first.previous();
    long kept = Math.max(0, lastSeen.value() - base.index().value());
    entries.subList((int) Math.min(kept, entries.size()), entries.size()).clear();
    isAfterGap &= !entries.isEmpty();
    contradictsSnapshot &= first.isAfter(base.index());
  }

  private void append(LogEntry entry) {
    lastSeen = lastSeen.next();
    var follows =
        lastSeen.equals(last().index().next()) && !last().term().isNewerThan(entry.term());
    if (lastSeen.equals(base.index())) {
      contradictsSnapshot = !entry.term().equals(base.term());
    } else if (follows && !isAfterGap && !contradictsSnapshot) {
      entries.add(entry);
    }
  }

  /**
   * Returns the position of the last usable entry, or the position of the snapshot if no entry
   * after it is usable. Returns {@link LogPosition#ORIGIN} if there is neither a snapshot nor a
   * usable entry.
   */
  LogPosition last() {
    return entries.isEmpty()
        ? base
        : new LogPosition(
            entries.get(entries.size() - 1).term(), base.index().plus(entries.size()));
  }

  /**
   * Returns the last index of the damaged log according to its readable events, including the
   * entries that are not usable.
   */
  LogIndex lastSeen() {
    return lastSeen;
  }

  /**
   * Returns the events of a new journal that contains the usable data, and that makes the peer the
   * only member of a new group.
   *
   * @param forced the identity that the peer will have, which names the new group and lists the
   *     peer as its only member
   */
  List<PeerEvent> toEvents(PeerIdentity forced) {
    Term term = last().term();
    var events = new ArrayList<PeerEvent>();
    events.add(
        snapshot
            .<PeerEvent>map(
                meta -> new PeerEvent.Compacted(forced, term, Optional.empty(), 0, meta, base))
            .orElse(new PeerEvent.TermStarted(term)));
    for (int from = 0; from < entries.size(); from += ENTRIES_PER_EVENT) {
      var batch = entries.subList(from, Math.min(from + ENTRIES_PER_EVENT, entries.size()));
      events.add(
          new PeerEvent.EntriesAppended(base.index().plus(from + 1L), EntryBatch.pack(batch)));
    }
    events.add(new PeerEvent.GroupForced(forced));
    return events;
  }
}
