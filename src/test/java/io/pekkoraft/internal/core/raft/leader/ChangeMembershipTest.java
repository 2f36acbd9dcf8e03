package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P4;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.incarnationOf;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVote;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.withIncarnations;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.ChangeRefused.Reason;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.RaftEvent.ConfigurationChanged;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import io.pekkoraft.internal.core.raft.role.GivenPeer;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import io.pekkoraft.protocol.ClientMessage.ChangeMembership;
import io.pekkoraft.protocol.ClientMessage.GetMembers;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Tests how a leader changes the membership of its group (§6, thesis §4). */
class ChangeMembershipTest {
  private static final Configuration FOUNDERS = Configuration.of(List.of(P1, P2, P3));
  private static final Incarnation OTHER_INCARNATION = Incarnation.of(99);

  // The defaults of reference.conf.
  private static final Duration MAX_ELECTION_TIMEOUT = Duration.ofMillis(300);
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(10);
  private static final int REMOVAL_NOTICE_HEARTBEATS = 10;

  /** An empty change of the founders' configuration. */
  private static MembershipChange change() {
    return changeFrom(0);
  }

  private static MembershipChange changeFrom(long version) {
    return new VersionedConfiguration(LogIndex.of(version), FOUNDERS).change();
  }

  private static TestInbox<StatusReply<VersionedConfiguration>> requestChange(
      PeerUnderTest peer, MembershipChange change) {
    var inbox = TestInbox.<StatusReply<VersionedConfiguration>>create();
    peer.receives(new ChangeMembership(change, inbox.getRef()));
    return inbox;
  }

  private static StatusReply<VersionedConfiguration> requestMembers(PeerUnderTest peer) {
    var inbox = TestInbox.<StatusReply<VersionedConfiguration>>create();
    peer.receives(new GetMembers(inbox.getRef()));
    return inbox.receiveMessage();
  }

  private static Configuration configurationOf(PeerUnderTest peer) {
    return peer.status().configuration().configuration();
  }

  private static void assertRefused(
      TestInbox<StatusReply<VersionedConfiguration>> reply, Reason reason) {
    assertThat(reply.receiveMessage().getError())
        .isInstanceOfSatisfying(
            ChangeRefused.class, refusal -> assertThat(refusal.reason()).isEqualTo(reason));
  }

  @Nested
  @DisplayName("A leader")
  class Leading {
    @Test
    @DisplayName(
        "§6 uses the joint configuration at once, then appends the new one, and replies when that"
            + " is committed")
    void changesThroughAJointConfiguration() {
      var leader = given().replicatingLeader();
      var reply = requestChange(leader, change().remove("p3"));
      assertThat(configurationOf(leader).isJoint()).isTrue();
      leader.receives(accepted(P2, 2));
      assertThat(configurationOf(leader).isJoint()).isFalse();
      assertThat(configurationOf(leader).voters()).containsExactly(P1, P2);
      assertThat(reply.hasMessages()).isFalse();
      leader.receives(accepted(P2, 3));
      var changed = reply.receiveMessage().getValue();
      assertThat(changed.version()).isEqualTo(LogIndex.of(3));
      assertThat(changed.configuration().voters()).containsExactly(P1, P2);
    }

    @Test
    @DisplayName("§6 needs a majority of each set of voters in a joint configuration")
    void needsBothMajorities() {
      var leader = given().replicatingLeader();
      requestChange(leader, change().remove("p2"));
      leader.receives(accepted(P2, 2));
      assertThat(leader.commitIndex()).isEqualTo(1);
      leader.receives(accepted(P3, 2));
      assertThat(leader.commitIndex()).isEqualTo(2);
    }

    @Test
    @DisplayName("starts no change before an entry of its own term is committed")
    void waitsForAnEntryOfItsTerm() {
      var leader = given().leader();
      var reply = requestChange(leader, change().remove("p3"));
      assertThat(leader.lastIndex()).isEqualTo(1);
      leader.receives(accepted(P2, 1));
      assertThat(configurationOf(leader).isJoint()).isTrue();
      assertThat(reply.hasMessages()).isFalse();
    }

    @Test
    @DisplayName("rejects a change if no entry of its term is committed within an election timeout")
    void doesNotWaitForEver() {
      var leader = given().leader();
      var reply = requestChange(leader, change().remove("p3"));
      leader.heartbeatsFor(MAX_ELECTION_TIMEOUT.plusMillis(50), accepted(P2, 0));
      assertRefused(reply, Reason.NOT_READY);
      assertThat(leader.lastIndex()).isEqualTo(1);
    }

    @Test
    @DisplayName("does not take a follower for down whose first reply is still on its way")
    void waitsForTheFirstReplies() {
      var leader = given().leader();
      leader.receives(accepted(P2, 1));
      var reply = requestChange(leader, change().remove("p2"));
      assertRefused(requestChange(leader, change().remove("p3")), Reason.IN_PROGRESS);
      leader.receives(accepted(P3, 1));
      assertThat(configurationOf(leader).isJoint()).isTrue();
      assertThat(reply.hasMessages()).isFalse();
    }

    @Test
    @DisplayName("redirects a change that still waits for the first replies when it steps down")
    void redirectsAWaitingChange() {
      var leader = given().leader();
      var reply = requestChange(leader, change().remove("p3"));
      leader.receives(append(9, P2, at(term(0), index(0))));
      assertThat(reply.receiveMessage().getError()).isInstanceOf(RaftException.NotLeader.class);
    }

    @Test
    @DisplayName("refuses an impossible change and names the reason")
    void refusesImpossibleChanges() {
      var leader = given().replicatingLeader();
      assertRefused(requestChange(leader, change()), Reason.MALFORMED);
      assertRefused(requestChange(leader, change().add("p4").remove("p4")), Reason.MALFORMED);
      assertRefused(requestChange(leader, change().remove("p9")), Reason.NO_SUCH_PEER);
      assertRefused(requestChange(leader, change().add("p2")), Reason.ALREADY_MEMBER);
      assertRefused(
          requestChange(leader, change().remove("p1").remove("p2").remove("p3")),
          Reason.NO_VOTER_LEFT);
      assertRefused(requestChange(leader, changeFrom(7).remove("p3")), Reason.OUTDATED);
      assertThat(leader.lastIndex()).isEqualTo(1);
      assertThat(configurationOf(leader).peers()).isEqualTo(FOUNDERS.peers());
    }

    @Test
    @DisplayName("§6 makes one change at a time")
    void makesOneChangeAtATime() {
      var leader = given().replicatingLeader();
      requestChange(leader, change().remove("p3"));
      assertRefused(requestChange(leader, change().remove("p2")), Reason.IN_PROGRESS);
    }

    @Test
    @DisplayName("does not remove a peer if the remaining peers that answer would not be a quorum")
    void keepsAQuorumAvailable() {
      var leader = given().leader();
      leader.receives(accepted(P2, 1));
      // p3 stays silent for longer than an election timeout.
      leader.advanceTime(MAX_ELECTION_TIMEOUT.plusMillis(1));
      leader.receives(accepted(P2, 1));
      assertThat(requestChange(leader, change().remove("p2")).receiveMessage().getError())
          .hasMessage(
              "The change needs a quorum of the voters [p1, p3] and of the outgoing voters [p1, p2,"
                  + " p3], but only [p1, p2] answer the leader. Start the voters that are down, and"
                  + " try again.");
    }

    @Test
    @DisplayName("thesis §4.2.1 lets new voters catch up before it appends the change")
    void letsNewVotersCatchUp() {
      var leader = given().replicatingLeader();
      var reply = requestChange(leader, change().add("p4"));
      assertThat(leader.sentTo(P4, AppendEntries.class)).isNotEmpty();
      assertThat(leader.lastIndex()).isEqualTo(1);
      leader.receives(accepted(P4, 1));
      assertThat(leader.lastIndex()).isEqualTo(2);
      assertThat(configurationOf(leader).voters()).contains(P4);
      assertThat(configurationOf(leader).incarnationOf(P4)).contains(incarnationOf(P4));
      leader.receives(accepted(P2, 2), accepted(P4, 2), accepted(P2, 3), accepted(P4, 3));
      assertThat(reply.receiveMessage().isSuccess()).isTrue();
    }

    @Test
    @DisplayName("makes a learner a voter only after a reply from its known incarnation")
    void promotesOnlyTheKnownIncarnation() {
      var leader = given().replicatingLeader();
      requestChange(leader, change().addLearner("p4"));
      leader.receives(accepted(P2, 2), accepted(P4, 2));
      requestChange(leader, changeFrom(2).add("p4"));
      leader.receives(accepted(P2, 2), accepted(P4, 2, OTHER_INCARNATION));
      assertThat(leader.lastIndex()).isEqualTo(2);
      leader.receives(accepted(P4, 2));
      assertThat(configurationOf(leader).voters()).contains(P4);
    }

    @Test
    @DisplayName("does not count a voter that answers under another incarnation")
    void ignoresAnotherIncarnation() {
      var leader = given().replicatingLeader();
      // Both followers answer for longer than an election timeout.
      leader.heartbeatsFor(Duration.ofMillis(350), accepted(P2, 1), accepted(P3, 1));
      leader.receives(accepted(P3, 1, OTHER_INCARNATION));
      assertRefused(requestChange(leader, change().remove("p2")), Reason.NO_QUORUM);
    }

    @Test
    @DisplayName("thesis §4.2.1 aborts the change if a new voter makes no progress")
    void abortsForASlowVoter() {
      var leader = given().replicatingLeader();
      var reply = requestChange(leader, change().add("p4"));
      leader.heartbeatsFor(CATCH_UP_TIMEOUT.plusSeconds(1), accepted(P2, 1));
      assertRefused(reply, Reason.TIMED_OUT);
      assertThat(leader.lastIndex()).isEqualTo(1);
      assertThat(leader.status().followers()).doesNotContainKey(P4);
    }

    @Test
    @DisplayName("thesis §4.2.1 replicates to a learner without counting it towards a quorum")
    void learnerDoesNotCount() {
      var leader = given().replicatingLeader();
      requestChange(leader, change().addLearner("p4"));
      assertThat(leader.sentTo(P4, AppendEntries.class)).isNotEmpty();
      leader.receives(accepted(P4, 2));
      assertThat(leader.commitIndex()).isEqualTo(1);
      leader.receives(accepted(P2, 2));
      assertThat(leader.commitIndex()).isEqualTo(2);
    }

    @Test
    @DisplayName(
        "completes the change of an earlier leader after it has committed an entry of its own term")
    void completesAnEarlierChange() {
      var joint = FOUNDERS.changedBy(change().remove("p3"));
      var leader = given().withEntries(entry(0, withIncarnations(joint))).leader();
      assertThat(leader.lastIndex()).isEqualTo(2);
      leader.receives(accepted(P2, 1));
      assertThat(configurationOf(leader).isJoint()).isTrue();
      leader.receives(accepted(P2, 2));
      assertThat(configurationOf(leader).isJoint()).isFalse();
    }

    @Test
    @DisplayName(
        "thesis §4.2.2 does not count towards the quorum for its own removal, and then steps down")
    void removesItself() {
      var leader = given().replicatingLeader();
      var reply = requestChange(leader, change().remove("p1"));
      leader.receives(accepted(P2, 2), accepted(P3, 2));
      assertThat(configurationOf(leader).voters()).containsExactly(P2, P3);

      leader.receives(accepted(P2, 3));
      assertThat(leader.commitIndex()).isEqualTo(2);
      assertThat(leader.role()).isEqualTo(Role.LEADER);

      leader.receives(accepted(P3, 3));
      assertThat(leader.commitIndex()).isEqualTo(3);
      assertThat(reply.receiveMessage().isSuccess()).isTrue();
      assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
      assertThat(leader.sent(TimeoutNow.class)).hasSize(1);

      leader.clearOutput();
      leader.electionTimerExpires();
      leader.sendsNothing();
    }

    @Test
    @DisplayName("§6 notifies a removed peer until it has acknowledged the removal")
    void notifiesRemovedPeer() {
      var leader = given().replicatingLeader();
      requestChange(leader, change().remove("p3"));
      leader.receives(accepted(P2, 2), accepted(P2, 3));
      leader.clearOutput();
      leader.heartbeats();
      assertThat(leader.sentTo(P3, AppendEntries.class)).isNotEmpty();
      leader.receives(accepted(P3, 3));
      leader.clearOutput();
      leader.heartbeats();
      assertThat(leader.sentTo(P3, AppendEntries.class)).isEmpty();
    }

    @Test
    @DisplayName(
        "thesis §4.2.2 does not replicate to itself if it is elected after its own removal")
    void doesNotReplicateToItself() {
      var joint = withIncarnations(FOUNDERS.changedBy(change().remove("p1")));
      var leader = given().withEntries(entry(0, joint), entry(0, joint.leaveJoint())).leader();
      assertThat(leader.status().followers()).containsOnlyKeys(P2, P3);
    }

    @Test
    @DisplayName("§6 notifies a peer that an earlier leader has removed")
    void notifiesPeerThatEarlierLeaderRemoved() {
      var leader = afterRemovalOfP3().leader();
      assertThat(leader.status().followers()).containsOnlyKeys(P2, P3);
    }

    @Test
    @DisplayName("does not notify a replica that was moved away under an earlier leader")
    void doesNotNotifyMovedReplica() {
      var leader = afterRemovalOfP3().candidate();
      leader.markAsMoving(P3);
      leader.winsElection();
      assertThat(leader.status().followers()).containsOnlyKeys(P2);
    }

    private GivenPeer afterRemovalOfP3() {
      var joint = withIncarnations(FOUNDERS.changedBy(change().remove("p3")));
      return given().withEntries(entry(0, joint), entry(0, joint.leaveJoint()));
    }

    @Test
    @DisplayName("§6 stops notifying a removed peer that does not answer")
    void stopsNotifying() {
      var leader = given().replicatingLeader();
      requestChange(leader, change().remove("p3"));
      leader.receives(accepted(P2, 2), accepted(P2, 3));
      for (var i = 0; i < REMOVAL_NOTICE_HEARTBEATS + 2; i++) {
        leader.heartbeats();
      }
      assertThat(leader.status().followers()).containsOnlyKeys(P2);
    }

    @Test
    @DisplayName("reports an unknown outcome when it is deposed after it has appended a change")
    void reportsUnknownOutcomeIfDeposedAfterAppending() {
      var leader = given().replicatingLeader();
      var reply = requestChange(leader, change().remove("p3"));
      leader.receives(append(2, P2, at(term(0), index(0))));
      assertThat(reply.receiveMessage().getError()).isInstanceOf(OutcomeUnknown.class);
    }

    @Test
    @DisplayName("refuses a change when it is deposed before it has appended the change")
    void refusesIfDeposedBeforeAppending() {
      var leader = given().replicatingLeader();
      var reply = requestChange(leader, change().add("p4"));
      leader.receives(append(2, P2, at(term(0), index(0))));
      assertThat(reply.receiveMessage().getError()).isInstanceOf(NotLeader.class);
    }

    @Test
    @DisplayName("answers GetMembers with its configuration")
    void returnsTheMembers() {
      assertThat(requestMembers(given().replicatingLeader()).getValue().configuration().voters())
          .containsExactly(P1, P2, P3);
    }
  }

  @Nested
  @DisplayName("A follower")
  class Following {
    private final Configuration joint = withIncarnations(FOUNDERS.changedBy(change().remove("p1")));

    @Test
    @DisplayName("refuses to change the members or to return them")
    void refusesMembershipRequests() {
      assertThat(requestMembers(given().follower()).getError()).isInstanceOf(NotLeader.class);
      assertThat(
              requestChange(given().follower(), change().remove("p3")).receiveMessage().getError())
          .isInstanceOf(NotLeader.class);
    }

    @Test
    @DisplayName(
        "uses a configuration as soon as its entry is appended, and until the entry is truncated")
    void usesAConfigurationUntilItIsTruncated() {
      var follower = given().inTerm(1).follower();
      follower.receives(append(1, P2, at(term(0), index(0)), entry(1, "a"), entry(1, joint)));
      assertThat(configurationOf(follower)).isEqualTo(joint);
      follower.receives(append(2, P3, at(term(1), index(1)), entry(2, "b")));
      assertThat(configurationOf(follower)).isEqualTo(withIncarnations(FOUNDERS));
      assertThat(follower.events(ConfigurationChanged.class)).hasSize(2);
    }

    @Test
    @DisplayName("§6 recovers the configuration from its log")
    void recoversTheConfiguration() {
      var follower = given().withEntries(entry(1, "a"), entry(1, joint)).follower();
      assertThat(follower.status().configuration())
          .isEqualTo(new VersionedConfiguration(LogIndex.of(2), joint));
    }

    @Test
    @DisplayName(
        "thesis §4.2.2 may become a candidate after its removal until it knows that the removal is"
            + " committed")
    void campaignsUntilItsRemovalIsCommitted() {
      var follower = given().inTerm(1).follower();
      follower.receives(
          append(1, P2, at(term(0), index(0)), entry(1, joint), entry(1, joint.leaveJoint())));
      follower.electionTimerExpires();
      assertThat(follower.role()).isEqualTo(Role.PRE_CANDIDATE);

      var commitIndex = 2;
      follower.receives(append(1, P2, at(term(1), index(2)), commitIndex));
      follower.clearOutput();
      // The earlier silence has extended the election timeout, so the test waits longer here.
      follower.receivesNothingFor(Duration.ofSeconds(2));
      assertThat(follower.role()).isEqualTo(Role.FOLLOWER);
      assertThat(follower.status().leader()).isEmpty();
      assertThat(follower.status().isMember()).isFalse();
      follower.sendsNothing();
    }

    @Test
    @DisplayName("thesis §4.2.1 does not become a candidate as a learner, even on TimeoutNow")
    void learnerDoesNotCampaign() {
      var learner =
          given()
              .inTerm(1)
              .in(Configuration.of(PeerId.setOf("p2", "p3")).withLearners(PeerId.setOf("p1")))
              .follower();
      learner.receives(append(1, P2, at(term(0), index(0))));
      learner.receives(new TimeoutNow(P2, Term.of(1)));
      learner.electionTimerExpires();
      assertThat(learner.role()).isEqualTo(Role.FOLLOWER);
      assertThat(learner.status().isLearner()).isTrue();
    }

    @Test
    @DisplayName("votes for a candidate that is not in its configuration")
    void votesForANonMember() {
      var nonMember = PeerId.of("non-member");
      var learner =
          given()
              .inTerm(1)
              .in(Configuration.of(PeerId.setOf("p2", "p3")).withLearners(PeerId.setOf("p1")))
              .follower();
      learner.receives(requestVote(nonMember, 2, at(term(0), index(0))));
      assertThat(learner.sentTo(nonMember, VoteReply.class).get(0).granted()).isTrue();
    }

    @Test
    @DisplayName("does not become a candidate before it was added to the group")
    void doesNotCampaignBeforeItIsAdded() {
      var newPeer = given().in(Configuration.NONE).follower();
      newPeer.electionTimerExpires();
      newPeer.sendsNothing();
      var others = withIncarnations(Configuration.of(List.of(P2, P3, P4)));
      newPeer.receives(append(3, P2, at(term(0), index(0)), entry(1, others), entry(3, "a")));
      assertThat(newPeer.status().leader()).contains(P2);
      assertThat(newPeer.lastIndex()).isEqualTo(2);
      newPeer.clearOutput();
      newPeer.electionTimerExpires();
      newPeer.sendsNothing();
    }

    @Test
    @DisplayName("stops if its initial configuration differs from that of its leader")
    void stopsWithOtherFounders() {
      var follower = given().in(Configuration.of(List.of(P1, P4))).follower();
      assertThatThrownBy(() ->
              follower.receives(
                  append(1, P2, at(term(0), index(0)), entry(1, withIncarnations(FOUNDERS)))))
          .isInstanceOf(SafetyViolation.class);
    }

    @Test
    @DisplayName("ignores vote requests of a removed peer while it has contact with its leader")
    void ignoresRemovedPeer() {
      var follower = given().inTerm(1).follower();
      follower.receives(append(1, P2, at(term(0), index(0))));
      follower.clearOutput();
      follower.receives(
          new RequestVote(PeerId.of("removed"), Term.of(9), at(term(9), index(9)), false));
      assertThat(follower.term()).isEqualTo(Term.of(1));
      follower.sendsNothing();
      follower.receives(new PreVote(PeerId.of("removed"), Term.of(9), at(term(9), index(9))));
      assertThat(follower.term()).isEqualTo(Term.of(1));
    }
  }
}
