package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.rejected;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class AnnouncedCommitTest {
  @Test
  @DisplayName("a follower that catches up may not apply a command before it has the skip")
  void catchingUp() {
    var fillsMessage = new TextCodec().encode(new Text("x".repeat(2 << 20)));
    var leader =
        given()
            .inTerm(1)
            .withEntries(LogEntry.command(term(1), fillsMessage), LogEntry.skip(term(1), index(1)))
            .leader();
    leader.receives(accepted(P2, term(2), 3), rejected(P3, term(2), 2, LogPosition.ORIGIN));

    var withCommand = leader.sentTo(P3, AppendEntries.class).getLast();
    assertThat(withCommand.lastIndex()).isEqualTo(index(1));
    assertThat(withCommand.commitIndex()).isEqualTo(LogIndex.ZERO);

    leader.receives(accepted(P3, term(2), 1));
    assertThat(leader.sentTo(P3, AppendEntries.class).getLast().commitIndex()).isEqualTo(index(3));
  }

  @Test
  @DisplayName("after a skip, the leader announces only the entries that it has applied")
  void afterSkip() {
    var leader = given().replicatingLeader();
    leader.receivesProposal("later:unreadable");
    leader.receivesProposal("a");

    leader.receives(accepted(P2, 3));
    assertThat(leader.commitIndex()).isEqualTo(3);
    assertThat(leader.sentTo(P2, AppendEntries.class).getLast().commitIndex()).isEqualTo(index(1));

    leader.receives(accepted(P2, 4));
    leader.heartbeats();
    assertThat(leader.sentTo(P2, AppendEntries.class).getLast().commitIndex()).isEqualTo(index(4));
  }

  @Test
  @DisplayName("a skip still counts when its entry is only in the journal")
  void unloadedSkip() {
    var log = new RaftLog(LogPosition.ORIGIN, EntryList.of(List.of()));
    log.append(LogEntry.command(term(1), new TextCodec().encode(new Text("a"))));
    log.commitThrough(log.append(LogEntry.skip(term(1), index(1))));

    log.discardThrough(index(2));

    assertThat(log.firstSkippedLater(index(1))).contains(index(1));
    assertThat(log.firstSkippedLater(index(2))).isEmpty();
  }

  private static LogIndex index(long value) {
    return LogIndex.of(value);
  }
}
