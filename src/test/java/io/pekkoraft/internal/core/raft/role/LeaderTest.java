package io.pekkoraft.internal.core.raft.role;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.inRound;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.preVoteReply;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.proposal;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.refusal;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.rejected;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVote;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVoteInTransfer;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.vote;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PersistenceFailed;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.protocol.ClientMessage.Propose;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/**
 * Tests the behavior of a leader that Figure 2 of the Raft paper does not specify. The rules of
 * Figure 2 are tested in the package {@code figure2}.
 */
class LeaderTest {
  @Nested
  @DisplayName("Becoming leader")
  class BecomingLeader {
    @Test
    @DisplayName("the no-op of a new leader carries the time that has passed")
    void stampsItsNoOp() {
      var peer = given().inTerm(3).withEntriesOfTerms(2).candidate();
      peer.winsElection();
      var afterElectionTimeout = LogEntry.noOp(Term.of(4)).withStamp(new EntryTimestamp(301, 0));
      assertThat(peer.written())
          .containsExactly(
              new EntriesAppended(LogIndex.of(2), EntryBatch.of(afterElectionTimeout)));
    }

    @Test
    @DisplayName("a proposal that waited in the mailbox is handled after the election")
    void proposalInTheMailbox() {
      var peer = given().candidate();
      var reply = TestInbox.<StatusReply<String>>create();
      peer.receives(vote(P2, 1), new Propose<>(new Text("x"), reply.getRef()));
      peer.receives(accepted(P2, 2));
      assertThat(reply.receiveMessage().getValue()).isEqualTo("x");
    }

    @Test
    @DisplayName("a read waits until an entry of the leader's own term is committed")
    void readWaitsForTheNoOp() {
      var peer = given().inTerm(1).withEntriesOfTerms(1).leader();
      var reply = peer.receivesRead("?");
      peer.receives(accepted(P2, Term.of(2), 1));
      assertThat(reply.hasMessages()).isFalse();
      peer.receives(accepted(P2, Term.of(2), 2));
      assertThat(reply.receiveMessage().getValue()).isEqualTo("c1");
    }
  }

  @Nested
  @DisplayName("Committing (§5.3, §5.4.2)")
  class Committing {

    @Test
    @DisplayName(
        "the leader's own copy of an entry counts towards the quorum only when it is durable")
    void ownCopyWaitsForTheDisk() {
      var leader = given().leader();
      leader.receives(accepted(P2, 1));
      leader.diskStalls();
      var reply = leader.receivesProposal("x");
      leader.receives(accepted(P2, 2));
      assertThat(leader.commitIndex()).isEqualTo(1);
      leader.diskRecovers();
      assertThat(leader.commitIndex()).isEqualTo(2);
      assertThat(reply.receiveMessage().getValue()).isEqualTo("x");
    }

    @Test
    @DisplayName("a quorum of followers commits even while the leader's disk is stalled")
    void commitsWithAStalledDisk() {
      var leader = given().leader();
      leader.diskStalls();
      var reply = leader.receivesProposal("x");
      leader.receives(accepted(P2, 2), accepted(P3, 2));
      assertThat(reply.receiveMessage().getValue()).isEqualTo("x");
    }

    @Test
    @DisplayName("a repeated acknowledgement counts once")
    void countsFollowersOnce() {
      var leader = given().ofPeers(5).leader();
      leader.receives(accepted(P2, 1), accepted(P2, 1));
      assertThat(leader.commitIndex()).isZero();
      leader.receives(accepted(P3, 1));
      assertThat(leader.commitIndex()).isEqualTo(1);
    }

    @Test
    @DisplayName("a command whose handler throws returns an error and changes nothing")
    void failingCommand() {
      var leader = given().leader();
      var failing = leader.receivesProposal("!");
      var next = leader.receivesProposal("x");
      leader.receives(accepted(P2, 3));
      assertThat(failing.receiveMessage().getError()).isInstanceOf(CommandFailed.class);
      assertThat(next.receiveMessage().getValue()).isEqualTo("x");
    }
  }

  @Nested
  @DisplayName("While leading")
  class WhileLeading {
    @Test
    @DisplayName(
        "a leader rejects AppendEntries of an older term, and the reply contains the newer term")
    void rejectsAnOlderTerm() {
      var leader = given().inTerm(4).leader();
      leader.receives(append(3, P2, at(term(0), index(0))));
      leader.sends(P2, rejected(P1, Term.of(5), 0, at(term(0), index(0))));
    }

    @Test
    @DisplayName("a leader grants no vote and no pre-vote")
    void refusesVotes() {
      var leader = given().leader();
      leader.receives(requestVote(P2, 1, at(term(9), index(9))));
      leader.sends(P2, refusal(P1, 1));
      leader.receives(new PreVote(P2, Term.of(1), at(term(9), index(9))));
      leader.sends(P2, preVoteReply(P1, Term.of(1)).refusing(Term.of(1)));
    }

    @Test
    @DisplayName("a leader stops with a SafetyViolation if it sees another leader in its term")
    void twoLeaders() {
      var leader = given().leader();
      assertThatThrownBy(() -> leader.receives(append(1, P2, at(term(0), index(0)))))
          .isInstanceOf(SafetyViolation.class)
          .hasMessageContaining("Two leaders in term 1");
    }

    @Test
    @DisplayName("a late election timeout changes nothing")
    void lateTimeout() {
      var leader = given().leader();
      leader.electionTimerExpires();
      assertThat(leader.role()).isEqualTo(Role.LEADER);
    }

    @Test
    @DisplayName("a candidate of a newer term deposes a leader only in a leadership transfer")
    void ignoresOtherCandidates() {
      var leader = given().leader();
      leader.receives(requestVote(P2, 9, at(term(9), index(9))));
      assertThat(leader.role()).isEqualTo(Role.LEADER);
      assertThat(leader.term()).isEqualTo(Term.of(1));
      leader.receives(requestVoteInTransfer(P2, 9, at(term(9), index(9))));
      assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
      assertThat(leader.term()).isEqualTo(Term.of(9));
    }

    @Test
    @DisplayName("replies of an older term change nothing")
    void ignoresOldReplies() {
      var leader = given().inTerm(4).leader();
      leader.receives(
          accepted(P2, Term.of(4), 1), rejected(P2, Term.of(4), 0, at(term(0), index(0))));
      assertThat(leader.commitIndex()).isZero();
      leader.sendsNothing();
    }
  }

  @Nested
  @DisplayName("Check-quorum (thesis §6.2)")
  class CheckQuorum {
    @Test
    @DisplayName("a leader steps down when no quorum has answered for an election timeout")
    void noQuorum() {
      var leader = given().leader();
      leader.receives(accepted(P2, 1));
      var write = leader.receivesProposal("x");
      var read = leader.receivesRead("?");
      leader.heartbeatsFor(Duration.ofMillis(300)); // The longest election timeout.
      assertThat(leader.role()).isEqualTo(Role.LEADER);
      leader.heartbeatsFor(Duration.ofMillis(50));
      assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
      assertThat(leader.term()).isEqualTo(Term.of(1));
      assertThat(write.receiveMessage().getError()).isInstanceOf(OutcomeUnknown.class);
      assertThat(read.receiveMessage().getError()).isInstanceOf(NotLeader.class);
    }

    @Test
    @DisplayName(
        "a leader does not step down while a follower keeps replying, even if each reply takes"
            + " longer than an election timeout")
    void staysWithASlowFollower() {
      // Given: p3 answers each round 8 rounds (400 ms) later. Until p3's first reply, p2 answers at
      // once.
      var delayInRounds = 8;
      var leader = given().leader();
      for (var round = 1; round <= delayInRounds; round++) {
        beginsRound(leader);
        leader.receives(inRound(round, accepted(P2, 1)));
      }
      // When p2 no longer answers, the leader continues to lead.
      for (var round = delayInRounds + 1; round <= 40; round++) {
        beginsRound(leader);
        leader.receives(inRound(round - delayInRounds, accepted(P3, 1)));
        assertThat(leader.role()).as("in round %s", round).isEqualTo(Role.LEADER);
      }
    }

    private static void beginsRound(PeerUnderTest leader) {
      leader.advanceTime(Duration.ofMillis(50));
      leader.heartbeats();
    }

    @Test
    @DisplayName(
        "after a process pause, a leader does not step down, because its followers' replies may be"
            + " in its mailbox")
    void staysAfterAPause() {
      var leader = given().leader();
      leader.receives(accepted(P2, 1));
      for (var i = 0; i < 5; i++) {
        leader.advanceTime(Duration.ofMillis(400));
        leader.heartbeats();
        leader.receives(accepted(P2, 1));
      }
      assertThat(leader.role()).isEqualTo(Role.LEADER);
    }

    @Test
    @DisplayName("a busy leader does not step down because its heartbeat timer fires late")
    void staysWithLateTicks() {
      var leader = given().replicatingLeader();
      leader.advanceTime(Duration.ofMillis(400));
      leader.heartbeats();
      leader.heartbeats();
      assertThat(leader.role()).isEqualTo(Role.LEADER);
    }
  }

  @Nested
  @DisplayName("Stepping down")
  class SteppingDown {

    @Test
    @DisplayName("a newer term in a rejection also makes a leader a follower")
    void stepsDownOnARejection() {
      var leader = given().leader();
      leader.receives(rejected(P2, Term.of(2), 1, at(term(0), index(0))));
      assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    @DisplayName("a leader that steps down also stores the entries that it has not sent yet")
    void storesUnsentEntries() {
      var leader = given().leader();
      leader.receives(proposal("x"), append(2, P2, at(term(1), index(2)), entry(2, "y")));
      assertThat(leader.lastIndex()).isEqualTo(3);
      assertThat(leader.written(EntriesAppended.class))
          .containsExactly(
              new EntriesAppended(LogIndex.of(2), EntryBatch.of(entry(1, "x"), entry(2, "y"))));
    }

    @Test
    @DisplayName("a client does not get the result of another leader's entry at the same index")
    void entryOfAnotherLeader() {
      var leader = given().leader();
      var lost = leader.receivesProposal("x");
      leader.receives(append(2, P2, at(term(1), index(1)), 2, entry(2, "y")));
      assertThat(lost.getAllReceived())
          .singleElement()
          .matches(reply -> reply.isError() && reply.getError() instanceof OutcomeUnknown);
      assertThat(leader.commitIndex()).isEqualTo(2);
      var state = leader.receivesRead("?", ReadConsistency.atLeast(index(2)));
      assertThat(state.receiveMessage().getValue()).isEqualTo("y");
    }
  }

  @Nested
  @DisplayName("Stopping")
  class Stopping {
    @Test
    @DisplayName("when a peer stops, it answers all waiting clients")
    void answersWaitingClients() {
      var leader = given().leader();
      var reply = leader.receivesProposal("x");
      leader.kit().signal(PostStop.instance());
      assertThat(reply.receiveMessage().getError()).isInstanceOf(OutcomeUnknown.class);
    }

    @Test
    @DisplayName("a stopping peer is unregistered before its clients are answered")
    void unregistersFirst() {
      var leader = given().leader();
      var reply = leader.receivesProposal("x");
      var answeredBefore = new AtomicBoolean(true);
      leader.onUnregister(() -> answeredBefore.set(reply.hasMessages()));
      leader.kit().signal(PostStop.instance());
      assertThat(answeredBefore).isFalse();
      assertThat(reply.hasMessages()).isTrue();
    }

    @Test
    @DisplayName(
        "a peer whose PeerPersistence fails answers its clients before its other child actors stop")
    void persistenceFails() {
      var leader = given().leader();
      var reply = leader.receivesProposal("x");
      var unregistrations = new AtomicInteger();
      leader.onUnregister(unregistrations::incrementAndGet);
      var failed = new PersistenceFailed(new IOException("on purpose"));
      assertThatThrownBy(() -> leader.kit().run(failed)).isInstanceOf(IllegalStateException.class);
      assertThat(reply.receiveMessage().getError()).isInstanceOf(OutcomeUnknown.class);
      leader.kit().signal(PostStop.instance());
      assertThat(unregistrations).hasValue(1);
      assertThat(reply.hasMessages()).isFalse();
    }
  }

  @Test
  @DisplayName("a leader stamps only the first entry of each millisecond")
  void stampsOncePerMillisecond() {
    var leader = given().replicatingLeader();
    for (var i = 0; i < 4; i++) {
      leader.advanceTime(Duration.ofNanos(500_000));
      leader.receivesProposal("c" + i);
    }
    assertThat(leader.written(EntriesAppended.class))
        .extracting(appended -> appended.entries().lastStamp().isPresent())
        .containsExactly(false, true, false, true);
  }
}
