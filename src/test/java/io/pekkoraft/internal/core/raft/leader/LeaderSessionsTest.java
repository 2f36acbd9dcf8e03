package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.SessionExpired;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.ApplyFailed;
import io.pekkoraft.internal.core.common.settings.SessionLimits;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.session.SessionEntry;
import io.pekkoraft.protocol.ClientMessage.KeepAlive;
import io.pekkoraft.protocol.ClientMessage.OpenSession;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a leader handles client sessions, which ensure that a retried command takes effect only
 * once (thesis §6.3).
 */
class LeaderSessionsTest {
  private SessionId session;

  private static TestInbox<StatusReply<SessionId>> receivesOpenSession(PeerUnderTest leader) {
    var inbox = TestInbox.<StatusReply<SessionId>>create();
    leader.receives(new OpenSession(inbox.getRef()));
    return inbox;
  }

  private static TestInbox<StatusReply<IndexedResult<String>>> receivesCommand(
      PeerUnderTest leader, SessionId session, long sequence, String command) {
    var inbox = TestInbox.<StatusReply<IndexedResult<String>>>create();
    leader.receives(
        new ProposeOnce<>(
            new SerialNumber(session, sequence, 1), new Text(command), inbox.getRef()));
    return inbox;
  }

  private static TestInbox<StatusReply<SessionId>> receivesKeepAlive(
      PeerUnderTest leader, SessionId session) {
    var inbox = TestInbox.<StatusReply<SessionId>>create();
    leader.receives(new KeepAlive(session, 1, inbox.getRef()));
    return inbox;
  }

  /** A leader whose no-op at index 1 is committed, with a session opened at index 2. */
  private PeerUnderTest leaderWithSession(String settings) {
    var leader = given().withSettings(settings).leader();
    var opened = receivesOpenSession(leader);
    leader.receives(accepted(P2, 2));
    session = opened.receiveMessage().getValue();
    return leader;
  }

  @Test
  @DisplayName("each session has an id of its own, which is not its log index")
  void uniqueSessionIds() {
    var leader = given().leader();
    var first = receivesOpenSession(leader);
    var second = receivesOpenSession(leader);
    assertThat(first.hasMessages()).isFalse();
    leader.receives(accepted(P2, 3));
    assertThat(List.of(first.receiveMessage().getValue(), second.receiveMessage().getValue()))
        .doesNotHaveDuplicates()
        .doesNotContain(SessionId.of(2), SessionId.of(3));
  }

  @Test
  @DisplayName(
      "a repeated command takes effect once, and each copy is answered with the first result and"
          + " its own log index")
  void repeatedCommandTakesEffectOnce() {
    var leader = leaderWithSession("");
    var first = receivesCommand(leader, session, 1, "a");
    var copy = receivesCommand(leader, session, 1, "a");
    leader.receives(accepted(P2, 4));
    assertThat(first.receiveMessage().getValue())
        .isEqualTo(new IndexedResult<>("a", LogIndex.of(3)));
    assertThat(copy.receiveMessage().getValue())
        .isEqualTo(new IndexedResult<>("a", LogIndex.of(4)));
  }

  @Test
  @DisplayName("if memory runs out while a result is cached, the command is undone for a retry")
  void undoesCommandWhoseResultIsNotCached() {
    var leader = leaderWithSession("");
    receivesCommand(leader, session, 1, "a");
    receivesCommand(leader, session, 2, "huge");
    leader.receives(accepted(P2, 4));
    assertThat(leader.events(ApplyFailed.class)).hasSize(1);
    var read = leader.receivesRead("?", ReadConsistency.atLeast(index(3)));
    assertThat(read.receiveMessage().getValue()).isEqualTo("a");
  }

  @Test
  @DisplayName(
      "if memory runs out while a result is cached, a peer that changes its state in place fails"
          + " instead of applying the command twice")
  void cannotUndoChangeInPlace() {
    var leader = leaderWithSession("");
    receivesCommand(leader, session, 1, "mutable");
    receivesCommand(leader, session, 2, "huge");
    assertThatThrownBy(() -> leader.receives(accepted(P2, 4)))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("can't undo the command at index 4");
  }

  @Test
  @DisplayName("a command of a session that is not open is refused as expired")
  void unknownSession() {
    var leader = leaderWithSession("");
    var reply = receivesCommand(leader, SessionId.of(1), 1, "a");
    leader.receives(accepted(P2, 3));
    assertThat(reply.receiveMessage().getError()).isInstanceOf(SessionExpired.class);
  }

  @Test
  @DisplayName(
      "a session expires when the leader's clock shows no activity of its client for expire-after")
  void expiresByTheLeadersClock() {
    var leader = leaderWithSession("sessions.expire-after = 1000ms");
    leader.advanceTime(Duration.ofMillis(999));
    var alive = receivesKeepAlive(leader, session);
    leader.receives(accepted(P2, 3));
    assertThat(alive.receiveMessage().isSuccess()).isTrue();
    leader.advanceTime(Duration.ofMillis(1000));
    var late = receivesKeepAlive(leader, session);
    leader.receives(accepted(P2, 4));
    assertThat(late.receiveMessage().getError()).isInstanceOf(SessionExpired.class);
  }

  @Test
  @DisplayName("the time without a leader does not count towards the expiry of a session")
  void noExpiryWithoutLeader() {
    var id = SessionId.of(1);
    var open =
        new SessionEntry.Open(id, new SessionLimits(1000, 10, 1000, 10)).toLogEntry(Term.of(1));
    var peer =
        given().inTerm(1).withEntries(open.withStamp(new EntryTimestamp(5000, 0))).preCandidate();
    peer.advanceTime(Duration.ofHours(1));

    peer.winsPreVote();
    peer.winsElection();

    peer.advanceTime(Duration.ofMillis(999));
    var alive = receivesKeepAlive(peer, id);
    peer.receives(accepted(P2, Term.of(2), 3));

    assertThat(alive.receiveMessage().isSuccess()).isTrue();
  }

  @Test
  @DisplayName("the limits of proposals also apply to opening a session and to its commands")
  void proposalLimitsApply() {
    var leader = leaderWithSession("proposals { max-pending = 1, max-command-size = 10 }");
    assertThat(receivesCommand(leader, session, 1, "12345678901").receiveMessage().getError())
        .isInstanceOf(CommandRefused.class);
    receivesOpenSession(leader);
    assertThat(receivesOpenSession(leader).receiveMessage().getError())
        .isInstanceOf(Overloaded.class);
  }

  @Test
  @DisplayName("a follower refuses to open a session")
  void followerRefuses() {
    var follower = given().follower();
    assertThat(receivesOpenSession(follower).receiveMessage().getError())
        .isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a deposed leader answers a pending command with OutcomeUnknown")
  void deposedLeader() {
    var leader = leaderWithSession("");
    var pending = receivesCommand(leader, session, 1, "a");
    leader.receives(append(2, P2, at(term(0), index(0))));
    assertThat(pending.receiveMessage().getError()).isInstanceOf(OutcomeUnknown.class);
  }

  @Test
  @DisplayName("a read returns the log index of its result")
  void readReturnsItsIndex() {
    var leader = leaderWithSession("");
    var reply = TestInbox.<StatusReply<IndexedResult<String>>>create();
    leader.receives(
        new ReadWithIndex<>(
            new Text("?"), ReadConsistency.atLeast(LogIndex.of(2)), reply.getRef()));
    assertThat(reply.receiveMessage().getValue())
        .isEqualTo(new IndexedResult<>("", LogIndex.of(2)));
  }
}
