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
 * Finds the entries that a snapshot includes, but that the journal retains for followers, and
 * decides when they are deleted. It holds no entries, only one record for each block of events and
 * one for each term.
 *
 * <pre>
 *            floor                 base                 last
 *   ───────────┤├───────────────────┤├───────────────────┤
 *     deleted     in the journal       also in memory
 * </pre>
 */
final class RetainedLog {

  /** A block ends with the event with which it reaches this size. */
  private static final int BLOCK_BYTES = 64 * 1024;

  /**
   * An event counts as at least this size, because a journal needs disk and memory for each one.
   */
  static final int MIN_EVENT_BYTES = 1024;

  private final long keepBytes;

  /** The blocks by their first index. Together they have the entries from the floor to the end. */
  private final NavigableMap<LogIndex, Block> blocks = new TreeMap<>();

  /** The term of the entries from each of these indexes on. */
  private final NavigableMap<LogIndex, Term> terms =
      new TreeMap<>(Map.of(LogIndex.ZERO, Term.ZERO));

  /** The entries through this index must not be read. It may be after the base. */
  private LogIndex released = LogIndex.ZERO;

  /** The entries through this index are not retained for any follower. */
  private LogIndex discarded = LogIndex.ZERO;

  private LogIndex base = LogIndex.ZERO;
  private LogIndex last = LogIndex.ZERO;

  /** The sequence number of the last {@code Compacted}, which ends a block. */
  private long lastCompaction;

  private record Block(long firstEvent, long lastEvent, LogIndex last, long bytes) {}

  /**
   * The events with the sequence numbers {@code firstEvent} through {@code lastEvent} contain the
   * entries after {@code previous} through {@code last}, and possibly others.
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

  /** Records the next durable event. The first one may be any event of the journal. */
  void apply(long sequenceNr, PeerEvent event) {
    if (event instanceof EntriesAppended appended) {
      append(sequenceNr, appended);
    } else if (event instanceof LogTruncated truncated && last.isAtLeast(truncated.first())) {
      truncateFrom(truncated.first());
    } else if (event instanceof Compacted compacted) {
      lastCompaction = sequenceNr;
      compact(compacted.base());
    } else if (event instanceof GroupForced) {
      released = released.max(last); // The stored entries have configurations of the former group.
    }
  }

  private void append(long sequenceNr, EntriesAppended appended) {
    var first = appended.first();
    var entries = appended.entries();
    if (terms.isEmpty() || !first.equals(last.next())) {
      // The term of the entry before is not known.
      restartAt(new LogPosition(entries.term(0), first));
    }
    var newestTerm = entries.term(entries.size() - 1);
    for (var slot = 0; !terms.lastEntry().getValue().equals(newestTerm); slot++) {
      if (!terms.lastEntry().getValue().equals(entries.term(slot))) {
        terms.put(first.plus(slot), entries.term(slot));
      }
    }
    // A follower could apply a skipped command long before it receives the entry that skips it.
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
      // A leader's snapshot has replaced the log, whose entries may never have been committed.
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

  /** Gives up the oldest blocks while they are not needed, or exceed their limit. */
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

  /** The index after which entries can be read. A follower also needs the term at this index. */
  private LogIndex floor() {
    return terms.isEmpty() ? last : released.max(terms.firstKey());
  }

  /** The sequence number of the first retained event; {@code Long.MAX_VALUE} if there is none. */
  long firstEvent() {
    return base.isAfter(floor()) && !blocks.isEmpty()
        ? blocks.firstEntry().getValue().firstEvent()
        : Long.MAX_VALUE;
  }

  /**
   * Finds a page: the block with the entry at {@code index}, and as many further blocks as fit in
   * {@code maxBytes}. Empty if that entry can't be read.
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
