package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadabilityReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadabilityRequest;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckTimers;
import io.pekkoraft.internal.core.raft.role.GivenPeer;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReadabilityCheckTest {
  private static final Optional<Long> SAME = Optional.of(0L);
  private static final Optional<Long> OTHER_RELEASE = Optional.of(7L);
  private static final Optional<Long> UNREADABLE = Optional.empty();

  private PeerUnderTest leader = leaderOf(given());

  private static PeerUnderTest leaderOf(GivenPeer given) {
    var peer = given.candidate();
    peer.seesNodeStart(P2);
    peer.seesNodeStart(P3);
    peer.winsElection();
    peer.receives(
        accepted(P2, peer.term(), peer.lastIndex()), accepted(P3, peer.term(), peer.lastIndex()));
    return peer;
  }

  private void replies(PeerId member, Optional<Long> shape) {
    var request = leader.sentTo(member, ReadabilityRequest.class).getLast();
    var shapes = Collections.nCopies(request.commands().size(), shape);
    leader.receives(new ReadabilityReply(member, leader.term(), request.number(), shapes));
  }

  private void bothReply(Optional<Long> shape) {
    replies(P2, shape);
    replies(P3, shape);
  }

  private boolean appendsAtOnce(String command) {
    var before = leader.lastIndex();
    leader.receivesProposal(command);
    return leader.lastIndex() > before;
  }

  @Test
  @DisplayName("a command that one member cannot read is refused, even if a quorum can read it")
  void refused() {
    var client = leader.receivesProposal("new");
    replies(P2, SAME);
    replies(P3, UNREADABLE);

    assertThat(client.receiveMessage().getError())
        .isInstanceOf(CommandRefused.class)
        .hasMessageContainingAll("[p3]", Text.class.getName());
    assertThat(leader.lastIndex()).isEqualTo(1);
  }

  @Test
  @DisplayName("members with the same release are asked once, and commands keep their order")
  void askedOnce() {
    leader.receivesProposal("a");
    var second = leader.receivesProposal("b");
    bothReply(SAME);
    leader.receives(accepted(P2, leader.lastIndex()));

    assertThat(second.receiveMessage().getValue()).isEqualTo("a,b");
    assertThat(appendsAtOnce("c")).isTrue();
    assertThat(leader.sentTo(P2, ReadabilityRequest.class)).hasSize(1);
  }

  @Test
  @DisplayName("while a member declares a class differently, each of its commands is checked")
  void differentDeclaration() {
    leader.receivesProposal("old constant");
    bothReply(OTHER_RELEASE);
    assertThat(leader.lastIndex()).isEqualTo(2);

    var client = leader.receivesProposal("new constant");
    bothReply(UNREADABLE);
    assertThat(client.receiveMessage().getError()).isInstanceOf(CommandRefused.class);
  }

  @Test
  @DisplayName("a member that falls silent is not waited for, and is asked when it returns")
  void silentMember() {
    leader.receivesProposal("a");
    replies(P2, SAME);
    assertThat(leader.lastIndex()).isEqualTo(1);
    leader.heartbeatsFor(Duration.ofSeconds(2), accepted(P2, 1));
    assertThat(leader.lastIndex()).isEqualTo(2);
    assertThat(appendsAtOnce("b")).isTrue();

    leader.receives(accepted(P3, 1));
    assertThat(appendsAtOnce("c")).isFalse();
  }

  @Test
  @DisplayName("a new leader does not wait for its crashed predecessor")
  void crashedPredecessor() {
    leader = given().candidate();
    leader.seesNodeStart(P2);
    leader.seesNodeStart(P3);
    leader.receivesEndOf(P3);
    leader.winsElection();

    assertThat(appendsAtOnce("a")).isFalse();
    replies(P2, SAME);
    assertThat(leader.lastIndex()).isEqualTo(2);
  }

  @Test
  @DisplayName("a member whose node has restarted is asked again, because it may be rolled back")
  void restartedMember() {
    leader.receivesProposal("a");
    bothReply(SAME);

    leader.seesNodeStart(P3);
    leader.heartbeats();
    leader.receives(accepted(P3, 1));

    assertThat(appendsAtOnce("b")).isFalse();
  }

  @Test
  @DisplayName("a lost request is repeated, and a late reply to an earlier request does not count")
  void lostAndLateMessages() {
    leader.receivesProposal("a");
    leader.clearOutput();
    leader.heartbeats();
    bothReply(OTHER_RELEASE);

    leader.receivesProposal("b");
    leader.receives(new ReadabilityReply(P2, leader.term(), 1, List.of(SAME)));
    leader.receives(new ReadabilityReply(P3, leader.term(), 1, List.of(SAME)));
    assertThat(leader.lastIndex()).isEqualTo(2);
  }

  @Test
  @DisplayName("held commands are limited, and have had no effect if the leader steps down")
  void limitAndStepDown() {
    leader = leaderOf(given().withSettings("proposals.max-pending = 1"));
    var held = leader.receivesProposal("a");
    assertThat(leader.receivesProposal("b").receiveMessage().getError())
        .isInstanceOf(Overloaded.class);

    leader.receives(append(5, P2, LogPosition.ORIGIN, 0));
    assertThat(held.receiveMessage().getError()).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("nothing is asked before the upgrade from 0.4.0 is finalized")
  void notFinalized() {
    leader = leaderOf(given().inTerm(1).withEntries(LogEntry.noOp(term(1))));

    assertThat(appendsAtOnce("a")).isTrue();
    assertThat(leader.sent(ReadabilityRequest.class)).isEmpty();
  }

  @Test
  @DisplayName("a timer does not fire until all members can read its command")
  void timer() {
    leader = leaderOf(given().underManualTime());
    leader.receivesProposal("later");
    bothReply(OTHER_RELEASE);
    leader.receives(accepted(P2, 2));

    leader.advanceTime(Duration.ofHours(2));
    leader.receives(accepted(P2, 2), accepted(P3, 2), new CheckTimers());
    assertThat(leader.lastIndex()).isEqualTo(2);
    bothReply(UNREADABLE);
    assertThat(leader.lastIndex()).isEqualTo(2);

    leader.advanceTime(Duration.ofSeconds(1));
    leader.receives(accepted(P2, 2), accepted(P3, 2), new CheckTimers());
    bothReply(OTHER_RELEASE);
    leader.receives(accepted(P2, 3));
    assertThat(leader.status().pendingTimers()).isZero();
  }

  @Test
  @DisplayName("a timer with a new subtype is checked, although a timer of its class has fired")
  void timerWithNewSubtype() {
    leader = leaderOf(given().underManualTime());
    leader.receivesProposal("later");
    bothReply(SAME);
    letTimerBecomeDue();
    bothReply(SAME);
    assertThat(leader.lastIndex()).isEqualTo(3);

    leader.receivesProposal("later");
    letTimerBecomeDue();
    assertThat(leader.lastIndex()).as("the same subtypes need no check").isEqualTo(5);

    leader.receivesProposal("later:plugin");
    letTimerBecomeDue();
    assertThat(leader.sentTo(P2, ReadabilityRequest.class).getLast().commands())
        .containsExactly(new TextCodec().encode(new Text("plugin")));
    bothReply(UNREADABLE);

    assertThat(leader.lastIndex()).isEqualTo(6);
  }

  private void letTimerBecomeDue() {
    var last = leader.lastIndex();
    leader.receives(accepted(P2, last));
    leader.advanceTime(Duration.ofHours(2));
    leader.receivesRead("?"); // Starts a round, without which the followers would seem silent.
    leader.receives(accepted(P2, last), accepted(P3, last), new CheckTimers());
  }

  @Test
  @DisplayName("a follower that is behind the version in effect has no objection")
  void outdatedFollower() {
    var follower = given().inTerm(1).follower();
    var unreadable = new TextCodec().encode(new Text("unreadable"));
    var request = new ReadabilityRequest(P2, term(1), 1, List.of(unreadable));
    follower.receives(request);
    follower.receives(append(1, P2, LogPosition.ORIGIN, 1, LogEntry.version(term(1), 2)), request);

    assertThat(follower.sentTo(P2, ReadabilityReply.class))
        .extracting(ReadabilityReply::shapes)
        .containsExactly(List.of(UNREADABLE), List.of());
  }
}
