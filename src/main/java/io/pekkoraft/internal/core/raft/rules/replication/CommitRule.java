package io.pekkoraft.internal.core.raft.rules.replication;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.util.function.Function;

/**
 * The rule by which a leader advances its commit index: an entry of the leader's current term is
 * committed once a quorum has stored it (§5.3, §5.4.2).
 */
public final class CommitRule {
  private CommitRule() {}

  /**
   * Returns the index through which a leader may commit its log, which is the current commit index
   * if no further entry can be committed. Only an entry of the leader's own term is committed by
   * counting replicas. Committing that entry also commits all earlier entries (Figure 8 of the Raft
   * paper).
   *
   * @param term the leader's current term
   * @param matched returns the index through which a given peer has stored the leader's log
   */
  public static LogIndex committable(
      RaftLog log, Configuration configuration, Term term, Function<PeerId, LogIndex> matched) {
    var stored = configuration.quorumMatch(matched);
    return stored.isAfter(log.committed()) && log.at(stored).term().equals(term)
        ? stored
        : log.committed();
  }
}
