package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.rules.log.CommittedEntries;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Consecutive committed entries, which another thread can apply while the log changes.
 *
 * @param after the index before the first entry
 * @param committed the log's commit index, which may be beyond the last entry
 * @param skips the index of the {@code SKIP} entry for each entry that has one
 */
record ApplyBatch(
    LogIndex after, List<LogEntry> entries, LogIndex committed, Map<LogIndex, LogIndex> skips)
    implements CommittedEntries {

  /**
   * Collects the committed entries that follow the index {@code after}.
   *
   * @param mayContinue tests whether the batch may extend beyond an index
   */
  static ApplyBatch of(RaftLog log, LogIndex after, int maxSize, Predicate<LogIndex> mayContinue) {
    var entries = new ArrayList<LogEntry>();
    var skips = new TreeMap<LogIndex, LogIndex>();
    LogIndex index = after;
    while (log.committed().isAfter(index) && entries.size() < maxSize) {
      index = index.next();
      LogEntry entry = log.entry(index);
      entries.add(entry);
      Optional<LogIndex> skip = log.skippedBy(index);
      if (skip.isPresent()) {
        skips.put(index, skip.get());
      }
      if (endsBatch(entry.kind()) || !mayContinue.test(index)) {
        break;
      }
    }
    return new ApplyBatch(after, entries, log.committed(), skips);
  }

  /**
   * Returns whether a feature may need the state exactly after such an entry. For example, the
   * peers compare their states after a no-op.
   */
  private static boolean endsBatch(LogEntry.Kind kind) {
    return switch (kind) {
      case COMMAND, TIMER, CLOCK, OPEN_SESSION, SESSION_COMMAND, KEEP_ALIVE, CLOSE_SESSION -> false;
      default -> true;
    };
  }

  LogIndex last() {
    return after.plus(entries.size());
  }

  @Override
  public LogEntry entry(LogIndex index) {
    return entries.get(Math.toIntExact(index.value() - after.value() - 1));
  }

  @Override
  public Optional<LogIndex> skippedBy(LogIndex index) {
    return Optional.ofNullable(skips.get(index));
  }
}
