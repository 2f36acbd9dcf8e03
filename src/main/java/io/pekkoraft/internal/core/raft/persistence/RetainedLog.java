package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Compacted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.GroupForced;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LogTruncated;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Tracks where the log entries are in a peer's journal. {@link PeerPersistence} uses this class to
 * read entries for followers that are behind. After a snapshot, the peer frees the memory of
 * entries that the snapshot includes, but the journal normally <em>retains</em> them for a while,
 * so that a follower that is missing them does not need a whole snapshot. This class finds the
 * journal events that contain such entries, and decides when those events may be deleted.
 *
 * <p>The class holds no entries. It keeps one record for each term, and one for each
 * <em>block</em>, a run of consecutive events that is read as a unit and has a target size of 64
 * KiB.
 *
 * <p>Three log indexes divide the log into parts. The entries after the <em>floor</em> can be read
 * from the journal, the <em>base</em> is the last index that a compaction removed from memory, and
 * <em>last</em> is the end of the log:
 *
 * <pre>
 *            floor                 base                 last
 *   ───────────┤├───────────────────┤├───────────────────┤
 *     deleted     in the journal    normally also in memory
 * </pre>
 */
final class RetainedLog {

  /**
   * The target size of a block. The event that brings a block to this size is the block's last
   * event.
   */
  private static final int BLOCK_BYTES = 64 * 1024;

  /**
   * The minimum size that is counted for an event, because a journal needs disk space and memory
   * for each event, however small it is.
   */
  static final int MIN_EVENT_BYTES = 1024;

  private final long keepBytes;

  /**
   * The blocks, keyed by the index of their first entry. Together, the blocks cover the entries
   * from the floor to the end of the log.
   */
  private final NavigableMap<LogIndex, Block> blocks = new TreeMap<>();

  /**
   * The terms of the entries. Each key is the index from which the entries have the mapped term.
   */
  private final NavigableMap<LogIndex, Term> terms =
      new TreeMap<>(Map.of(LogIndex.ZERO, Term.ZERO));

  /**
   * The index up to which entries are <em>released</em>, which means that they are no longer read
   * from the journal for followers. Normally, {@link #trim} advances this index, at most to the
   * base. A {@code SKIP} entry or a {@code GroupForced} event releases all earlier entries at once.
   * This index, and with it the floor, can then be after the base, unlike in the diagram above.
   */
  private LogIndex released = LogIndex.ZERO;

  /**
   * The index up to which entries are not retained even if a follower needs them, as requested by
   * {@code PeerPersistence.Discard}.
   */
  private LogIndex discarded = LogIndex.ZERO;

  private LogIndex base = LogIndex.ZERO;
  private LogIndex last = LogIndex.ZERO;

  /**
   * The sequence number of the last {@code Compacted} event, which records a new base. Entries that
   * are appended after that event start a new block, so that the older blocks can be released
   * without them.
   */
  private long lastCompaction;

  private record Block(long firstEvent, long lastEvent, LogIndex last, long bytes) {}

  /**
   * The location of a page of log entries in the journal. The events with the sequence numbers
   * {@code firstEvent} through {@code lastEvent} contain the entries after {@code previous} up to
   * and including {@code last}, and possibly other entries.
   */
  record Location(long firstEvent, long lastEvent, LogPosition previous, LogIndex last) {}

  RetainedLog(long keepBytes) {
    this.keepBytes = keepBytes;
  }

  static long bytesOf(Object event) {
    return Math.max(
        MIN_EVENT_BYTES,
        event instanceof EntriesAppended appended ? appended.entries().packed().size() : 0);
  }

  /**
   * Records the next durable event. The first event passed to this method may be any event of the
   * journal, because older events may have been deleted.
   */
  void apply(long sequenceNr, PeerEvent event) {
    if (event instanceof EntriesAppended appended) {
      append(sequenceNr, appended);
    } else if (event instanceof LogTruncated truncated && last.isAtLeast(truncated.first())) {
      truncateFrom(truncated.first());
    } else if (event instanceof Compacted compacted) {
      lastCompaction = sequenceNr;
      compact(compacted.base());
    } else if (event instanceof GroupForced) {
      // This peer has become the only member of a new group. Do not send the stored entries to
      // followers, because they may contain configurations of the group to which the peer belonged
      // before.
      released = released.max(last);
    }
  }

  private void append(long sequenceNr, EntriesAppended appended) {
    var first = appended.first();
    var entries = appended.entries();
    if (terms.isEmpty() || !first.equals(last.next())) {
      // The new entries do not continue the entries that this class knows, so forget the known
      // entries. The first new entry becomes the floor and cannot be read, because the term of the
      // entry before it is unknown.
      restartAt(new LogPosition(entries.term(0), first));
    }
    var newestTerm = entries.term(entries.size() - 1);
    for (var slot = 0; !terms.lastEntry().getValue().equals(newestTerm); slot++) {
      if (!terms.lastEntry().getValue().equals(entries.term(slot))) {
        terms.put(first.plus(slot), entries.term(slot));
      }
    }
    // A SKIP entry makes all peers skip an earlier command. Stop reading the SKIP entry and all
    // earlier entries from the journal for followers. The journal is read one page of entries at a
    // time, so a follower could otherwise apply the command before it receives the SKIP entry. A
    // follower that needs these entries when they are no longer in memory receives a snapshot
    // instead.
    entries.forEach(LogEntry.Kind.SKIP, (skip, slot) -> released = released.max(first.plus(slot)));
    last = appended.last();
    var newest = blocks.lastEntry();
    if (newest != null && isOpen(newest.getValue())) {
      var block = newest.getValue();
      blocks.put(
          newest.getKey(),
          new Block(block.firstEvent(), sequenceNr, last, block.bytes() + bytesOf(appended)));
    } else {
      blocks.put(first, new Block(sequenceNr, sequenceNr, last, bytesOf(appended)));
    }
  }

  private boolean isOpen(Block block) {
    return block.bytes() < BLOCK_BYTES && block.firstEvent() > lastCompaction;
  }

  private void truncateFrom(LogIndex first) {
    last = first.previous();
    released = released.min(last);
    terms.tailMap(first).clear();
    blocks.tailMap(first).clear();
    if (!blocks.isEmpty()) {
      blocks.compute(
          blocks.lastKey(),
          (key, block) -> new Block(block.firstEvent(), block.lastEvent(), last, block.bytes()));
    }
  }

  private void compact(LogPosition newBase) {
    base = newBase.index();
    var term = terms.floorEntry(base);
    if (base.isAfter(last)
        || terms.isEmpty()
        || term != null && !term.getValue().equals(newBase.term())) {
      // The known entries do not include the new base, for example because a leader's snapshot has
      // replaced the log. Forget these entries, because they may never have been committed.
      restartAt(newBase);
    } else if (term == null && terms.firstKey().equals(base.next())) {
      terms.put(base, newBase.term());
    }
  }

  private void restartAt(LogPosition position) {
    blocks.clear();
    terms.clear();
    terms.put(position.index(), position.term());
    released = LogIndex.ZERO;
    last = position.index();
  }

  void discardThrough(LogIndex index) {
    discarded = index;
  }

  /**
   * Releases the oldest blocks so that their journal events can be deleted. This method releases no
   * entry after the base. The oldest block is released if {@code needed} does not ask for its
   * entries, if {@link #discarded} covers it, or if the retained entries exceed {@code keepBytes}.
   *
   * <p>A follower that is catching up from a snapshot will next need the entries that follow that
   * snapshot. The caller can <em>pin</em> these entries with {@code needed.pinnedAfter()}. For a
   * block with pinned entries, the limit is {@code keepBytes} plus {@code needed.pinBytes()}.
   */
  void trim(PeerPersistence.Retain needed) {
    var bytes = blocks.headMap(base, true).values().stream().mapToLong(Block::bytes).sum();
    while (!blocks.isEmpty() && base.isAtLeast(blocks.firstKey())) {
      var oldest = blocks.firstEntry().getValue();
      var end = oldest.last().min(base);
      if (end.isAfter(floor().max(discarded)) && mustKeep(end, bytes, needed)) {
        break;
      }
      released = released.max(end);
      if (oldest.last().isAfter(base)) {
        break;
      }
      bytes -= oldest.bytes();
      blocks.pollFirstEntry();
    }
    Optional.ofNullable(terms.floorKey(released.min(base)))
        .ifPresent(inUse -> terms.headMap(inUse).clear());
  }

  private boolean mustKeep(LogIndex index, long bytes, PeerPersistence.Retain needed) {
    return needed.pinnedAfter().filter(index::isAfter).isPresent()
        ? bytes - keepBytes <= needed.pinBytes()
        : index.isAfter(needed.after()) && bytes <= keepBytes;
  }

  /**
   * Returns the index after which entries can be read. The term at this index must be known too,
   * because a follower needs it to check that its log matches.
   */
  private LogIndex floor() {
    return terms.isEmpty() ? last : released.max(terms.firstKey());
  }

  /**
   * Returns the sequence number of the first event that is retained for followers, or {@code
   * Long.MAX_VALUE} if no event is retained.
   */
  long firstEvent() {
    return base.isAfter(floor()) && !blocks.isEmpty()
        ? blocks.firstEntry().getValue().firstEvent()
        : Long.MAX_VALUE;
  }

  /**
   * Locates a page of entries: the block that contains the entry at {@code index}, and as many
   * following blocks as fit in {@code maxBytes}. Returns empty if that entry cannot be read.
   */
  Optional<Location> locate(LogIndex index, long maxBytes) {
    if (!index.isAfter(floor()) || index.isAfter(last)) {
      return Optional.empty();
    }
    var found = blocks.floorEntry(index);
    var first = found.getValue();
    var end = first;
    var bytes = first.bytes();
    for (var next : blocks.tailMap(index, false).values()) {
      bytes += next.bytes();
      if (bytes > maxBytes) {
        break;
      }
      end = next;
    }
    var previous = found.getKey().previous().max(floor());
    return Optional.of(
        new Location(
            first.firstEvent(),
            end.lastEvent(),
            new LogPosition(terms.floorEntry(previous).getValue(), previous),
            end.last()));
  }
}
