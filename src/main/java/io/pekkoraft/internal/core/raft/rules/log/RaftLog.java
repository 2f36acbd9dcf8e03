package io.pekkoraft.internal.core.raft.rules.log;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * A peer's in-memory Raft log and its commit index (§5.3). This class performs no I/O. The peer
 * stores the entries in its journal separately.
 *
 * <p>The entries in memory start after the position {@link #base}. All entries up to and including
 * the base are committed. They have either been discarded because a snapshot includes them (§7), or
 * been {@linkplain #unloadOlderHalf unloaded}, which means that they were removed from memory but
 * remain in the journal.
 *
 * <pre>
 *              base                     committed         last
 *   ────────────┤├──────────────────────────┤├─────────────┤
 *    discarded     entries in memory
 *    or unloaded
 * </pre>
 */
public final class RaftLog implements CommittedEntries {
  private EntryList entries;
  private LogPosition base;
  private LogIndex committed;
  private LogIndex compacted;

  /**
   * The heap size, in bytes, that the unloaded entries had while they were in memory. These are the
   * entries after {@link #compacted}, up to and including the base.
   */
  private long unloadedBytes;

  private CachedBatch cached = CachedBatch.NOTHING;
  private final SkipEntries skips = new SkipEntries();

  /**
   * The most recent result of {@link #pack}, with its arguments. It is cached because a leader
   * often needs the same batch for its own journal and for each follower.
   */
  private record CachedBatch(LogIndex first, LogIndex last, int maxBytes, EntryBatch batch) {
    static final CachedBatch NOTHING =
        new CachedBatch(LogIndex.ZERO, LogIndex.ZERO, 0, EntryBatch.EMPTY);

    boolean matches(LogIndex first, LogIndex last, int maxBytes) {
      return this.first.equals(first) && this.last.equals(last) && this.maxBytes == maxBytes;
    }
  }

  /**
   * Creates a log from the entries that the peer has read from its journal. The commit index starts
   * at {@code base}.
   *
   * @param base the position just before the first entry of {@code recovered}. All entries up to
   *     and including this position are committed
   * @param recovered the entries that were read from the journal. The log takes ownership of the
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

  /**
   * Returns the index through which the log has been compacted, that is, replaced by a snapshot. It
   * is lower than the index of {@link #base} if entries have been unloaded, and otherwise equal to
   * that index.
   */
  public LogIndex compacted() {
    return compacted;
  }

  public LogIndex firstIndex() {
    return base.index().next();
  }

  public LogIndex lastIndex() {
    return base.index().plus(entries.size());
  }

  /**
   * Returns the serialized size of the entries, in bytes. For entries that were unloaded from
   * memory, only their former heap size is known, so that size is counted instead.
   */
  public long bytes() {
    return entries.bytes() + unloadedBytes;
  }

  /**
   * Returns the approximate heap size of the entries, in bytes. Entries that were unloaded from
   * memory are included, because a restart loads them again.
   */
  public long heapBytes() {
    return entries.heapBytes() + unloadedBytes;
  }

  public LogPosition last() {
    return at(lastIndex());
  }

  @Override
  public LogIndex committed() {
    return committed;
  }

  /**
   * The entry at {@code index}, which must be between {@link #firstIndex} and {@link #lastIndex}.
   */
  @Override
  public LogEntry entry(LogIndex index) {
    return entries.get(slot(index));
  }

  /**
   * Returns the last entry timestamp among the entries in memory, or empty if none of these entries
   * has a timestamp.
   */
  public Optional<EntryTimestamp> lastStamp() {
    for (var slot = entries.size() - 1; slot >= 0; slot--) {
      var stamp = entries.get(slot).stamp();
      if (stamp != null) {
        return Optional.of(stamp);
      }
    }
    return Optional.empty();
  }

  /** Converts a log index to a zero-based position in {@link #entries}. */
  private int slot(LogIndex index) {
    return Math.toIntExact(index.value() - base.index().value() - 1);
  }

  /** Calls {@code action} for each in-memory entry of the given kind, in log order. */
  public void forEach(LogEntry.Kind kind, BiConsumer<LogIndex, LogEntry> action) {
    entries.forEach(kind, (entry, slot) -> action.accept(firstIndex().plus(slot), entry));
  }

  /**
   * Returns the position (term and index) of the entry at {@code index}, which must be between the
   * index of {@link #base} and {@link #lastIndex}, inclusive.
   */
  public LogPosition at(LogIndex index) {
    return index.equals(base.index()) ? base : new LogPosition(entries.term(slot(index)), index);
  }

  /**
   * Returns true if this log has an entry with the term and index of {@code position}. In that
   * case, this log is identical up to that position to every other log that contains the position
   * (Log Matching, §5.3). Positions before the base always count as contained, because the entries
   * there are committed.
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
   * Appends a leader's entries to a follower's log. Entries that the log already contains are kept,
   * because the message may have been delayed and the log may have grown since it was sent. If an
   * existing entry conflicts with a new entry (same index, different term), the existing entry and
   * all entries after it are removed (§5.3).
   *
   * @param previous the position just before {@code batch}. The caller must have checked that this
   *     log {@link #contains} the position
   * @throws SafetyViolation if an entry in memory at or below the commit index conflicts. Raft
   *     guarantees that this cannot happen, so the peer must stop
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
   * @param truncated true if a conflict caused the existing entries at and after {@code first} to
   *     be removed
   * @param first the index of the first entry of {@code added}
   * @param added the entries that were not already in the log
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
   * Discards the entries up to and including {@code index}, because a snapshot includes them (§7).
   * Does nothing if {@code index} is before the base.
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
   * Removes the older half of the entries from memory if the entries in memory use more than {@code
   * maxBytes} of heap. This frees memory without taking a snapshot. The unloaded entries remain in
   * the journal, and the next snapshot must include them.
   *
   * @param unneeded the index of the last entry that is both applied and durable. If the older half
   *     extends beyond this index, nothing is unloaded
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
   * Discards the entries that a snapshot from the leader includes, and moves the base and the
   * commit index to the snapshot's position (Figure 13). Entries after that position are kept only
   * if the log contains the position.
   *
   * @param snapshot the position of the last entry that the snapshot includes. It must not be
   *     before the commit index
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
   * Returns the last position of this log, at or before {@code position}, at which this log could
   * match another log that contains {@code position}. Entries with a newer term than {@code
   * position} cannot match, and skipping all of them at once saves round trips when a leader
   * searches for the point at which a follower's log diverges (end of §5.3). The terms of the
   * entries before the base are unknown, so every position there is treated as a possible match.
   */
  public LogPosition lastThatCouldMatch(LogPosition position) {
    var index = position.index().min(lastIndex());
    while (index.isAtLeast(base.index()) && at(index).term().isNewerThan(position.term())) {
      index = index.previous();
    }
    return index.isAtLeast(base.index()) ? at(index) : new LogPosition(position.term(), index);
  }

  /**
   * Serializes the entries from {@code first} through {@code last} into a batch. If these entries
   * exceed {@code maxBytes}, the batch contains as many entries as fit, but at least one entry. The
   * most recent result is cached.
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
   * Advances the commit index to {@code index}. Does nothing if the commit index is already at or
   * after {@code index}.
   *
   * @return true if the commit index has changed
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
  // The leader appends such an entry on request when applying the command fails. Some peers may
  // nevertheless have applied the command successfully.

  /**
   * Returns the index of the {@code SKIP} entry that skips the command at {@code index}, or empty
   * if there is no such entry. Until that {@code SKIP} entry is committed, it is not decided
   * whether the peers will apply the command.
   */
  @Override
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
   * Returns true if {@code index} is at or after a skipped command, but before the {@code SKIP}
   * entry that skips the command. A peer must not take a snapshot at such an index, because it may
   * have applied the command before the {@code SKIP} entry arrived. Once the {@code SKIP} entry is
   * committed, such a peer must rebuild its state without the command, which is impossible from a
   * snapshot that includes the command's effect.
   */
  public boolean isWithinSkip(LogIndex index) {
    return skips.spans(index);
  }

  /** Returns the first command through {@code index} whose {@code SKIP} entry comes after it. */
  public Optional<LogIndex> firstSkippedLater(LogIndex index) {
    return skips.firstSkippedLater(index);
  }
}
