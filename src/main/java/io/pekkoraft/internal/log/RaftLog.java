package io.pekkoraft.internal.log;

import io.pekkoraft.LogEntry;
import io.pekkoraft.LogIndex;
import io.pekkoraft.LogPosition;
import io.pekkoraft.internal.util.SafetyViolation;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * A peer's log in memory and its commit index. The log begins after {@link #base}: the entries
 * through the base are committed, included in a snapshot and discarded (§7).
 *
 * <pre>
 *              base                     committed         last
 *   ────────────┤├──────────────────────────┤├─────────────┤
 *    discarded     entries in memory
 * </pre>
 */
public final class RaftLog {
  private EntryList entries;
  private LogPosition base;
  private LogIndex committed;
  private Packed packed = Packed.NOTHING;
  private final SkippedEntries skips = new SkippedEntries();

  /** The batch that was serialized last. The store and the followers often need the same one. */
  private record Packed(LogIndex first, LogIndex last, int maxBytes, EntryBatch batch) {
    static final Packed NOTHING = new Packed(LogIndex.ZERO, LogIndex.ZERO, 0, EntryBatch.EMPTY);

    boolean matches(LogIndex first, LogIndex last, int maxBytes) {
      return this.first.equals(first) && this.last.equals(last) && this.maxBytes == maxBytes;
    }
  }

  /**
   * @param base the position just before {@code recovered}; the entries through it are committed
   * @param recovered the entries that were read from the journal; the log takes ownership of the
   *     list
   */
  public RaftLog(LogPosition base, EntryList recovered) {
    this.base = base;
    this.committed = base.index();
    this.entries = recovered;
    forEach(LogEntry.Kind.SKIP, skips::appended);
  }

  /** The position just before the first entry in memory. */
  public LogPosition base() {
    return base;
  }

  public LogIndex firstIndex() {
    return base.index().next();
  }

  public LogIndex lastIndex() {
    return base.index().plus(entries.size());
  }

  /** The size of the entries in memory when serialized, in bytes. */
  public long bytes() {
    return entries.bytes();
  }

  /** The approximate heap size of the entries, in bytes. */
  public long heapBytes() {
    return entries.heapBytes();
  }

  public LogPosition last() {
    return at(lastIndex());
  }

  public LogIndex committed() {
    return committed;
  }

  /**
   * The entry at {@code index}, which must be between {@link #firstIndex} and {@link #lastIndex}.
   */
  public LogEntry entry(LogIndex index) {
    return entries.get(slot(index));
  }

  /** The number of entries in memory before {@code index}. */
  private int slot(LogIndex index) {
    return Math.toIntExact(index.value() - base.index().value() - 1);
  }

  /** Passes each entry of {@code kind} in memory to {@code action}, in the order of the log. */
  public void forEach(LogEntry.Kind kind, BiConsumer<LogIndex, LogEntry> action) {
    entries.forEach(kind, (entry, slot) -> action.accept(firstIndex().plus(slot), entry));
  }

  /**
   * The position at {@code index}, which must be between the index of {@link #base} and {@link
   * #lastIndex}.
   */
  public LogPosition at(LogIndex index) {
    return index.equals(base.index()) ? base : new LogPosition(entries.term(slot(index)), index);
  }

  /**
   * Whether this log contains {@code position}. If so, it agrees up to there with every other log
   * that contains it (§5.3). Positions before the base always count as contained, because these
   * entries are committed.
   */
  public boolean contains(LogPosition position) {
    return base.index().isAfter(position.index())
        || (lastIndex().isAtLeast(position.index()) && at(position.index()).equals(position));
  }

  /**
   * Appends an entry as the leader, which never overwrites entries (Leader Append-Only, Figure 3).
   */
  public LogIndex append(LogEntry entry) {
    if (last().term().isNewerThan(entry.term())) {
      throw new IllegalStateException(
          "An entry of term "
              + entry.term()
              + " can't follow "
              + last()
              + ": the terms of a log never decrease");
    }
    entries.add(entry);
    skips.appended(lastIndex(), entry);
    return lastIndex();
  }

  /**
   * Appends a leader's entries to a follower's log. Entries that the log already contains stay: the
   * message may be late, and the log may have grown since it was sent. Only a conflict, an entry
   * with the same index and another term, removes that entry and all entries after it (§5.3).
   *
   * @param previous the position before {@code batch}, which this log {@link #contains}
   * @throws SafetyViolation when an entry at or below the commit index conflicts. Raft rules this
   *     out, so the peer must stop
   */
  public Appended append(LogPosition previous, EntryBatch batch) {
    var known = 0;
    var index = previous.index();
    for (var entry : batch) {
      var next = index.next();
      if (next.isAfter(lastIndex())) {
        break;
      }
      if (next.isAfter(base.index()) && !entry(next).term().equals(entry.term())) {
        truncateFrom(next);
        return new Appended(true, next, addAll(batch.drop(known)));
      }
      index = next;
      known++;
    }
    return new Appended(false, index.next(), addAll(batch.drop(known)));
  }

  /**
   * Describes how {@link #append(LogPosition, EntryBatch)} has changed the log.
   *
   * @param truncated whether conflicting entries from {@code first} on were removed
   * @param first the index of the first entry of {@code added}
   */
  public record Appended(boolean truncated, LogIndex first, EntryBatch added) {}

  private EntryBatch addAll(EntryBatch batch) {
    var first = lastIndex().next();
    batch.forEach(LogEntry.Kind.SKIP, (entry, i) -> skips.appended(first.plus(i), entry));
    entries.add(batch);
    return batch;
  }

  private void truncateFrom(LogIndex first) {
    if (!first.isAfter(committed)) {
      throw new SafetyViolation(
          "The leader's entry at index "
              + first
              + " conflicts with the committed entry "
              + at(first)
              + "; the commit index is "
              + committed);
    }
    entries = entries.slice(0, slot(first));
    skips.truncatedFrom(first);
    packed = Packed.NOTHING;
  }

  /**
   * Discards the entries through {@code index}, which a snapshot includes (§7). An index that is
   * already discarded changes nothing.
   */
  public void discardThrough(LogIndex index) {
    if (index.isAfter(committed)) {
      throw new IllegalStateException(
          "Can't discard entries through index " + index + ": the commit index is " + committed);
    }
    if (!index.isAfter(base.index())) {
      return;
    }
    var before = at(index);
    entries = entries.slice(slot(index) + 1, entries.size());
    base = before;
    skips.discardedThrough(index);
    packed = Packed.NOTHING;
  }

  /**
   * Replaces the entries that a leader's snapshot includes (Figure 13). Later entries stay only if
   * the log contains the snapshot's position.
   *
   * @param snapshot the last position that the snapshot includes, which is after the commit index
   */
  public void installSnapshot(LogPosition snapshot) {
    if (contains(snapshot)) {
      committed = snapshot.index();
      discardThrough(snapshot.index());
      return;
    }
    entries = new EntryList();
    skips.clear();
    base = snapshot;
    committed = snapshot.index();
    packed = Packed.NOTHING;
  }

  /**
   * Returns the last position of this log, at or before {@code position}, at which it could match
   * another log that contains {@code position}. The search skips all entries of newer terms in one
   * step, which saves round trips (end of §5.3). Before the base the terms are not known, so every
   * position could match.
   */
  public LogPosition lastThatCouldMatch(LogPosition position) {
    var index = position.index().min(lastIndex());
    while (index.isAtLeast(base.index()) && at(index).term().isNewerThan(position.term())) {
      index = index.previous();
    }
    return index.isAtLeast(base.index()) ? at(index) : new LogPosition(position.term(), index);
  }

  /**
   * Serializes the entries from {@code first} through {@code last}, or as many of them as fit into
   * {@code maxBytes}, but at least one. The last result is cached.
   */
  public EntryBatch pack(LogIndex first, LogIndex last, int maxBytes) {
    if (!packed.matches(first, last, maxBytes)) {
      packed =
          new Packed(first, last, maxBytes, entries.pack(slot(first), slot(last) + 1, maxBytes));
    }
    return packed.batch;
  }

  /**
   * Sets the commit index to {@code index}; a lower index changes nothing.
   *
   * @return whether the commit index has changed
   */
  public boolean commitThrough(LogIndex index) {
    if (index.isAfter(lastIndex())) {
      throw new IllegalStateException(
          "The commit index " + index + " is after the end of the log, " + last());
    }
    if (!index.isAfter(committed)) {
      return false;
    }
    committed = index;
    return true;
  }

  // Skipped commands.

  /**
   * The index of the entry that skips the command at {@code index}, if there is one. While that
   * {@code SKIP} entry is not committed, it is undecided whether peers apply the command.
   */
  public Optional<LogIndex> skippedBy(LogIndex index) {
    return skips.of(index);
  }

  /**
   * The indexes of the commands that are skipped by the {@code SKIP} entries between {@code from}
   * (exclusive) and {@code to} (inclusive).
   */
  public Iterable<LogIndex> skipped(LogIndex from, LogIndex to) {
    return skips.targets(from, to);
  }

  /**
   * Whether {@code index} lies between a skipped command and the entry that skips it. It would not
   * be clear whether a snapshot at such an index includes the command.
   */
  public boolean isWithinSkip(LogIndex index) {
    return skips.spans(index);
  }
}
