package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.rejected;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.OwnPeerRead;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.util.List;
import org.apache.pekko.pattern.StatusReply;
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
  @DisplayName("a follower gets no read index that includes a skipped command, but not the skip")
  void readIndexWithinSkip() {
    var leader = given().replicatingLeader();
    leader.receivesProposal("later:unreadable");
    leader.receives(accepted(P2, 2));

    leader.receives(new ReadIndexRequest(P3, term(1), 7));
    leader.receives(accepted(P2, 3));
    leader.receives(new ReadIndexRequest(P3, term(1), 7));
    leader.receives(accepted(P2, 3));

    assertThat(leader.sentTo(P3, ReadIndexReply.class))
        .extracting(ReadIndexReply::index)
        .containsExactly(index(3));
  }

  @Test
  @DisplayName("a follower leaves a default read to the leader while a command may yet be skipped")
  void readOfSkippableState() {
    var follower = given().inTerm(1).follower();
    follower.receives(append(1, P2, LogPosition.ORIGIN, 2, entry(1, "x"), entry(1, "later")));

    var early = readWithIndex(follower, 1);
    assertThat(early.isError()).isTrue();
    assertThat(early.getError()).isInstanceOf(NotLeader.class);
    assertThat(readWithIndex(follower, 2).getValue()).isEqualTo("x,later");
  }

  private static StatusReply<?> readWithIndex(PeerUnderTest follower, long readIndex) {
    var read = follower.receivesRead("?", OwnPeerRead.CONSISTENCY);
    var number = follower.sentTo(P2, ReadIndexRequest.class).getLast().number();
    follower.receives(new ReadIndexReply(P2, term(1), number, index(readIndex)));
    return read.receiveMessage();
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
