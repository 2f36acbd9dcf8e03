package io.pekkoraft.internal.core.raft.figure2;

import static io.pekkoraft.testkit.Rpc.index;
import static io.pekkoraft.testkit.Rpc.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Query;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.testkit.Rpc.AppendAccepted;
import io.pekkoraft.testkit.Rpc.AppendEntries;
import io.pekkoraft.testkit.Rpc.AppendRejected;
import io.pekkoraft.testkit.Rpc.Entry;
import io.pekkoraft.testkit.Rpc.VoteReply;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests the rules for leaders in Figure 2 of the Raft paper (§5.2, §5.3, §5.4). */
class LeaderRulesTest extends ProbedGroup {
  record Get() implements Query<String> {}

  @Test
  @DisplayName("1. a no-op of the new term is sent to all followers right after the election (§8)")
  void sendsANoOp() {
    givenCandidate(disk(3, 2));
    p1.tell(new VoteReply(term(4), P2, true));
    var noOp = Entry.noOp(term(4));
    p2.expectMessage(new AppendEntries(term(4), P1, index(1), term(2), List.of(noOp), index(0)));
    p3.expectMessage(new AppendEntries(term(4), P1, index(1), term(2), List.of(noOp), index(0)));
    assertThat(p1.persisted().log()).containsExactly(entry(2, "c1"), noOp);
  }

  @Test
  @DisplayName("1. a heartbeat contains the leader's last position and the commit index")
  void heartbeatContents() {
    givenLeaderWhoseFollowersHaveItsLog();
    time.timePasses(Duration.ofMillis(50));
    p2.expectMessage(new AppendEntries(term(2), P1, index(1), term(2), List.of(), index(1)));
    p3.expectMessage(new AppendEntries(term(2), P1, index(1), term(2), List.of(), index(1)));
  }

  @Test
  @DisplayName("a new leader starts with nextIndex after its log, and with matchIndex 0")
  void startsAfterItsOwnLog() {
    givenLeader(disk(1, 1, 1, 1));
    assertThat(p1.status().followers().get(P2).nextIndex()).isEqualTo(index(4));
    assertThat(p1.status().followers().get(P2).matchIndex()).isEqualTo(index(0));
  }

  @Test
  @DisplayName("2. an entry that a quorum has stored is committed, and the client gets the result")
  void commitsWithAQuorum() {
    givenLeader(disk(1));
    var client = propose("x");
    client.expectNoMessage();
    p1.tell(new AppendAccepted(term(2), P2, index(2)));
    assertThat(p1.status().commitIndex()).isEqualTo(index(2));
    client.expectMessage(StatusReply.success("x"));
  }

  @Test
  @DisplayName("3. a leader does not wait for its disk before it sends an entry")
  void sendsWhileWriting() {
    givenLeaderWhoseFollowersHaveItsLog();
    p1.stallDisk();
    propose("x");
    p2.expectMessage(
        new AppendEntries(term(2), P1, index(1), term(2), List.of(entry(2, "x")), index(1)));
    p3.expectMessage(
        new AppendEntries(term(2), P1, index(1), term(2), List.of(entry(2, "x")), index(1)));
  }

  @Test
  @DisplayName("3a. an acknowledgement advances nextIndex and matchIndex of its sender only")
  void advancesOnSuccess() {
    givenLeader(disk(1, 1, 1, 1));
    p1.tell(new AppendAccepted(term(2), P2, index(4)));
    assertThat(p1.status().followers().get(P2).nextIndex()).isEqualTo(index(5));
    assertThat(p1.status().followers().get(P2).matchIndex()).isEqualTo(index(4));
    assertThat(p1.status().followers().get(P3).nextIndex()).isEqualTo(index(4));
    assertThat(p1.status().followers().get(P3).matchIndex()).isEqualTo(index(0));
  }

  @Test
  @DisplayName("3b. a rejection moves nextIndex back past the terms that the follower can't have")
  void skipsConflictingTerms() {
    givenLeader(disk(6, 1, 1, 1, 4, 4, 5, 5, 6, 6));
    p1.tell(new AppendRejected(term(7), P2, index(9), new LogPosition(term(3), index(8))));
    assertThat(p1.status().followers().get(P2).nextIndex()).isEqualTo(index(4));
    var retry = p2.expectMessageClass(AppendEntries.class);
    assertThat(retry.prevLogIndex()).isEqualTo(index(3));
    assertThat(retry.prevLogTerm()).isEqualTo(term(1));
  }

  @Test
  @DisplayName(
      "4. an entry of an older term is not committed by counting replicas (§5.4.2, Figure 8)")
  void figure8() {
    givenLeader(disk(3, 2, 2));
    p1.tell(new AppendAccepted(term(4), P2, index(2)));
    p1.tell(new AppendAccepted(term(4), P3, index(2)));
    assertThat(p1.status().commitIndex()).isEqualTo(index(0));
    p1.tell(new AppendAccepted(term(4), P2, index(3)));
    assertThat(p1.status().commitIndex()).isEqualTo(index(3));
  }

  @Test
  @DisplayName(
      "§5.1 a newer term makes a leader a follower, and its waiting clients receive an error")
  void stepsDown() {
    givenLeader(disk(1));
    var writer = propose("x");
    TestProbe<StatusReply<String>> reader = kit.createTestProbe();
    p1.tell(new ClientMessage.Read<>(new Get(), reader.ref()));
    p1.tell(new AppendAccepted(term(9), P2, index(0)));
    assertThat(p1.status().role()).isEqualTo(Role.FOLLOWER);
    assertThat(writer.receiveMessage().getError()).isInstanceOf(OutcomeUnknown.class);
    assertThat(reader.receiveMessage().getError()).isInstanceOf(NotLeader.class);
  }

  private void givenLeaderWhoseFollowersHaveItsLog() {
    givenLeader(disk(1));
    p1.tell(new AppendAccepted(term(2), P2, index(1)));
    p1.tell(new AppendAccepted(term(2), P3, index(1)));
  }
}
