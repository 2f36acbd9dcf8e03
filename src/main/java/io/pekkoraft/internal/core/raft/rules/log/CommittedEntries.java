package io.pekkoraft.internal.core.raft.rules.log;

import io.pekkoraft.LogIndex;
import java.util.Optional;

/** The part of a {@link RaftLog} that is needed to apply its entries. */
public interface CommittedEntries {
  LogIndex committed();

  LogEntry entry(LogIndex index);

  /** Returns the index of the {@code SKIP} entry for {@code index}, which may be uncommitted. */
  Optional<LogIndex> skippedBy(LogIndex index);
}
