package io.pekkoraft.internal.core.raft.rules.log;

import io.pekkoraft.LogIndex;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Tracks the {@code SKIP} entries of a {@link RaftLog}, so that they can be found without scanning
 * the log. A {@code SKIP} entry makes all peers skip an earlier command. The leader appends it on
 * request when a command cannot be applied, so most logs have no such entries.
 */
final class SkipEntries {
  private static final int MAX_DISCARDED = 1024;

  /** Maps the index of each {@code SKIP} entry to the index of the command that it skips. */
  private final SortedMap<LogIndex, LogIndex> targets = new TreeMap<>();

  /**
   * Like {@link #targets}, for the latest entries that a follower can only get from the journal.
   */
  private final SortedMap<LogIndex, LogIndex> discarded = new TreeMap<>();

  void appended(LogIndex index, LogEntry entry) {
    if (entry.kind() == LogEntry.Kind.SKIP) {
      targets.put(index, entry.skipped());
    }
  }

  void truncatedFrom(LogIndex first) {
    targets.tailMap(first).clear();
  }

  void discardedThrough(LogIndex last) {
    discarded.putAll(targets.headMap(last.next()));
    while (discarded.size() > MAX_DISCARDED) {
      discarded.pollFirstEntry();
    }
    targets.headMap(last.next()).clear();
  }

  void clear() {
    targets.clear();
  }

  /**
   * Returns the index of the first {@code SKIP} entry that skips the command at {@code target}, or
   * empty if there is no such entry.
   */
  Optional<LogIndex> skippedBy(LogIndex target) {
    if (targets.isEmpty()) {
      return Optional.empty();
    }
    return targets.entrySet().stream()
        .filter(skip -> skip.getValue().equals(target))
        .map(SortedMap.Entry::getKey)
        .findFirst();
  }

  /**
   * The indexes of the commands that are skipped by the {@code SKIP} entries between {@code from}
   * (exclusive) and {@code to} (inclusive).
   */
  Iterable<LogIndex> targets(LogIndex from, LogIndex to) {
    return targets.isEmpty() ? List.of() : targets.subMap(from.next(), to.next()).values();
  }

  /**
   * Whether a {@code SKIP} entry after {@code index} skips a command at or before {@code index}.
   */
  boolean spans(LogIndex index) {
    return !targets.isEmpty()
        && targets.tailMap(index.next()).values().stream().anyMatch(index::isAtLeast);
  }

  /** Returns the first command through {@code index} whose {@code SKIP} entry comes after it. */
  Optional<LogIndex> firstSkippedLater(LogIndex index) {
    if (targets.isEmpty() && discarded.isEmpty()) {
      return Optional.empty();
    }
    return Stream.of(discarded, targets)
        .flatMap(skips -> skips.tailMap(index.next()).values().stream())
        .filter(index::isAtLeast)
        .min(Comparator.naturalOrder());
  }
}
