package io.pekkoraft.internal.core.raft.rules.log;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * A peer's log in memory and its commit index. The log begins after {@link #base}: the entries
 * through the base are committed, and either included in a snapshot and discarded (§7), or
 * {@linkplain #unloadOlderHalf unloaded}.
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
  private LogIndex compacted;

  /** What the entries between {@link #compacted} and the base took in memory. */
  private long unloadedBytes;

  private CachedBatch cached = CachedBatch.NOTHING;
  private final SkipEntries skips = new SkipEntries();

  /**
   * The batch that was serialized last. It is cached because the peer's store and its followers
   * often need the same batch.
   */
  private record CachedBatch(LogIndex first, LogIndex last, int maxBytes, EntryBatch batch) {
    static final CachedBatch NOTHING =
        new CachedBatch(LogIndex.ZERO, LogIndex.ZERO, 0, EntryBatch.EMPTY);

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
    this.compacted = base.index();
    this.entries = recovered;
    forEach(LogEntry.Kind.SKIP, skips::appended);
  }

  /** The position just before the first entry in memory. */
  public LogPosition base() {
    return base;
  }

  /** The last index that a snapshot includes; at most that of the base. */
  public LogIndex compacted() {
    return compacted;
  }

  public LogIndex firstIndex() {
    return base.index().next();
  }

  public LogIndex lastIndex() {
    return base.index().plus(entries.size());
  }

  /** The serialized size of the entries in bytes. Unloaded ones count with their heap size. */
  public long bytes() {
    return entries.bytes() + unloadedBytes;
  }

  /** The approximate heap size in bytes, with the unloaded entries, which a restart loads again. */
  public long heapBytes() {
    return entries.heapBytes() + unloadedBytes;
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

  /** The stamp of the last entry in memory that has one. */
  public Optional<EntryTimestamp> lastStamp() {
    for (var slot = entries.size() - 1; slot >= 0; slot--) {
      var stamp = entries.get(slot).stamp();
      if (stamp != null) {
        return Optional.of(stamp);
      }
    }
    return Optional.empty();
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
   * Whether this log contains {@code position}. If so, this log is identical through that position
   * to every other log that contains the position (Log Matching, §5.3). Positions before the base
   * always count as contained, because these entries are committed.
   */
  public boolean contains(LogPosition position) {
    return base.index().isAfter(position.index())
        || (lastIndex().isAtLeast(position.index()) && at(position.index()).equals(position));
  }

  /**
   * Appends an entry to a leader's log, and returns its index. A leader never overwrites entries
   * (Leader Append-Only, Figure 3).
   *
   * @throws IllegalStateException if the entry's term is older than that of the last entry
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
   * message may be late, and the log may have grown since it was sent. If an existing entry
   * conflicts with a new one (same index, different term), the existing entry and all that follow
   * it are removed (§5.3).
   *
   * @param previous the position before {@code batch}, which this log {@link #contains}
   * @throws SafetyViolation when an entry at or below the commit index conflicts. Raft rules this
   *     out, so the peer must stop
   */
  public Appended append(LogPosition previous, EntryBatch batch) {
    var alreadyInLog = 0;
    var index = previous.index();
    Invariant.check(
        lastIndex().isAtLeast(index),
        "entries after index %d must leave no gap in a log that ends at %d",
        index.value(),
        lastIndex().value());
    for (var entry : batch) {
      var next = index.next();
      if (next.isAfter(lastIndex())) {
        break;
      }
      if (next.isAfter(base.index()) && !entry(next).term().equals(entry.term())) {
        truncateFrom(next);
        return new Appended(true, next, addAll(batch.drop(alreadyInLog)));
      }
      index = next;
      alreadyInLog++;
    }
    return new Appended(false, index.next(), addAll(batch.drop(alreadyInLog)));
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
    cached = CachedBatch.NOTHING;
  }

  /**
   * Discards the entries through {@code index}, which a snapshot includes (§7). Does nothing if
   * they are already discarded.
   *
   * @throws IllegalStateException if {@code index} is after the commit index
   */
  public void discardThrough(LogIndex index) {
    if (index.isAfter(committed)) {
      throw new IllegalStateException(
          "Can't discard entries through index " + index + ": the commit index is " + committed);
    }
    if (index.isAtLeast(base.index())) {
      moveBaseTo(index);
      compacted = index;
      unloadedBytes = 0;
    }
  }

  /**
   * Leaves the older half of the entries to the journal, if more than {@code maxBytes} are in
   * memory. The next snapshot must include them.
   *
   * @param unneeded the last entry that is applied and durable; later ones stay
   */
  public void unloadOlderHalf(long maxBytes, LogIndex unneeded) {
    var before = entries.heapBytes();
    var middle = base.index().plus(entries.size() / 2);
    if (before > maxBytes && unneeded.isAtLeast(middle)) {
      moveBaseTo(middle);
      unloadedBytes += before - entries.heapBytes();
    }
  }

  private void moveBaseTo(LogIndex index) {
    Invariant.check(
        committed.isAtLeast(index),
        "the base %d must not pass the commit index %d",
        index.value(),
        committed.value());
    var newBase = at(index);
    entries = entries.slice(slot(index) + 1, entries.size());
    base = newBase;
    skips.discardedThrough(index);
    cached = CachedBatch.NOTHING;
  }

  /**
   * Discards the entries that a leader's snapshot includes, and moves the base and the commit index
   * to the snapshot's position (Figure 13). Later entries stay only if the log contains that
   * position.
   *
   * @param snapshot the last position that the snapshot includes, which is not before the commit
   *     index
   */
  public void installSnapshot(LogPosition snapshot) {
    Invariant.check(
        snapshot.index().isAtLeast(committed),
        "a snapshot at index %d must not lower the commit index %d",
        snapshot.index().value(),
        committed.value());
    if (contains(snapshot)) {
      committed = snapshot.index();
      discardThrough(snapshot.index());
      return;
    }
    entries = new EntryList();
    skips.clear();
    base = snapshot;
    compacted = snapshot.index();
    unloadedBytes = 0;
    committed = snapshot.index();
    cached = CachedBatch.NOTHING;
  }

  /**
   * Returns the last position of this log, at or before {@code position}, at which it could match
   * another log that contains {@code position}. Entries with a newer term than {@code position}
   * cannot match. Passing over all of them at once saves round trips (end of §5.3). The terms
   * before the base are not known, so every position there could match.
   */
  public LogPosition lastThatCouldMatch(LogPosition position) {
    var index = position.index().min(lastIndex());
    while (index.isAtLeast(base.index()) && at(index).term().isNewerThan(position.term())) {
      index = index.previous();
    }
    return index.isAtLeast(base.index()) ? at(index) : new LogPosition(position.term(), index);
  }

  /**
   * Serializes the entries from {@code first} through {@code last}. If they exceed {@code
   * maxBytes}, the batch has as many entries as fit, but at least one. The last result is cached.
   */
  public EntryBatch pack(LogIndex first, LogIndex last, int maxBytes) {
    if (!cached.matches(first, last, maxBytes)) {
      cached =
          new CachedBatch(
              first, last, maxBytes, entries.pack(slot(first), slot(last) + 1, maxBytes));
    }
    return cached.batch;
  }

  /**
   * Sets the commit index to {@code index}; a lower index changes nothing.
   *
   * @return whether the commit index has changed
   * @throws IllegalStateException if {@code index} is after the end of the log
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

  // Skipped commands: a SKIP entry makes all peers skip an earlier command instead of applying it.

  /**
   * The index of the entry that skips the command at {@code index}, if there is one. While that
   * {@code SKIP} entry is not committed, it is undecided whether peers apply the command.
   */
  public Optional<LogIndex> skippedBy(LogIndex index) {
    return skips.skippedBy(index);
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
