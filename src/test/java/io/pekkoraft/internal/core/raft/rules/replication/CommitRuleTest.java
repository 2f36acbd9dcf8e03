package io.pekkoraft.internal.core.raft.rules.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommitRuleTest {
  @ParameterizedTest(
      name = "terms [{0}], commit index {1}, term {2}, match indexes [{3}]: commits {4}")
  @DisplayName(
      "§5.4.2 an entry is committed if a quorum has stored it and it is of the leader's term")
  @CsvSource({
    "'1 1',     0, 1, '2 1 0', 1",
    "'1 1',     0, 1, '2 2 0', 2",
    "'1 2',     0, 4, '2 2 2', 0",
    "'1 2 4',   0, 4, '3 2 2', 0",
    "'1 2 4',   0, 4, '3 3 0', 3",
    "'1 2 4',   3, 4, '3 0 0', 3",
    "'1 1 1',   2, 1, '1 1 1', 2",
  })
  void committable(String terms, long committed, long term, String matchIndexes, long expected) {
    var entries =
        Arrays.stream(terms.split(" "))
            .map(t -> LogEntry.noOp(Term.of(Long.parseLong(t))))
            .toList();
    var log = new RaftLog(LogPosition.ORIGIN, EntryList.of(entries));
    log.commitThrough(LogIndex.of(committed));
    var matched = Arrays.stream(matchIndexes.split(" ")).map(Long::valueOf).toList();
    var peers = PeerId.setOf("p1", "p2", "p3");
    assertThat(
            CommitRule.committable(
                log,
                Configuration.of(peers),
                Term.of(term),
                peer -> LogIndex.of(matched.get(List.copyOf(peers).indexOf(peer)))))
        .isEqualTo(LogIndex.of(expected));
  }
}
