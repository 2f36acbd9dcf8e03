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
 * The usable part of a damaged journal of a peer: the entries that follow an intact snapshot, or
 * the beginning of the log, up to the first lost event. A lost event may have replaced entries
 * (§5.3), so the entries after it are not used even if their indexes fit.
 */
final class SalvagedLog implements PeerEventListener {
  private static final int ENTRIES_PER_EVENT = 64;

  private final Optional<SnapshotMeta> snapshot;
  private final LogPosition base;
  private final List<LogEntry> entries = new ArrayList<>();
  private LogIndex lastSeen = LogIndex.ZERO;
  private boolean isAfterGap;

  /** Whether the journal's log has another entry at the snapshot's index than the snapshot (§7). */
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

  /** The position of the last usable entry; {@link LogPosition#ORIGIN} if nothing is usable. */
  LogPosition last() {
    return entries.isEmpty()
        ? base
        : new LogPosition(
            entries.get(entries.size() - 1).term(), base.index().plus(entries.size()));
  }

  /** The last index of the damaged log, as far as its readable events show. */
  LogIndex lastSeen() {
    return lastSeen;
  }

  /** The events of a new journal with the usable data, for the only peer of a forced group. */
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
