package io.pekkoraft.internal.core.raft.rules.replication;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.util.function.Function;

/** Decides when an entry is committed (§5.3, §5.4.2). */
public final class CommitRule {
  private CommitRule() {}

  /**
   * Returns the index through which a leader may commit its log. Only an entry of the leader's own
   * term is committed by counting replicas; committing it also commits all earlier entries (Figure
   * 8).
   *
   * @param term the leader's current term
   * @param matched returns the index through which a peer has stored the leader's log
   */
  public static LogIndex committable(
      RaftLog log, Configuration configuration, Term term, Function<PeerId, LogIndex> matched) {
    var stored = configuration.quorumMatch(matched);
    return stored.isAfter(log.committed()) && log.at(stored).term().equals(term)
        ? stored
        : log.committed();
  }
}
