package io.pekkoraft.internal.core.raft.role;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.GROUP;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.incarnationOf;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.pekkoraft.FullTier;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.FormatStatus;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.digest.StateFingerprint;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.LeadershipPeriod;
import io.pekkoraft.internal.core.raft.protocol.PeerDetails;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotChunk;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotSender.ChunkRange;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotTransfer;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.RaftMessage;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends each type of message to each role, so that a new message can't be left without a handler.
 */
class EveryMessageTest {
  private static final Term TERM = Term.of(1);
  private static final SnapshotMeta META = SampleSnapshots.meta(5, SampleSnapshots.content(10));
  private static final ChunkRange CHUNK_RANGE =
      new ChunkRange(new SnapshotTransfer(TERM, 1), 0, 0, 0);
  private static final SnapshotChunk CHUNK = SnapshotChunk.of(META, CHUNK_RANGE, Bytes.EMPTY);
  private static final SnapshotReceiver.Attempt ATTEMPT = new SnapshotReceiver.Attempt(1);

  private static List<RaftMessage> messages() {
    return List.of(
        new PeerEnvelope(GroupId.of(7), new PeerMessage.OtherGroup(P2)),
        new PeerMessage.DiscoverGroup(
            P2, incarnationOf(P2), Configuration.NONE, Optional.empty(), Optional.empty()),
        new PeerMessage.GroupDiscovered(P2, incarnationOf(P1), Configuration.NONE),
        new PeerMessage.OtherGroup(P2),
        new PeerMessage.IncarnationMismatch(P2, TERM, LogIndex.of(9), incarnationOf(P1)),
        new PeerMessage.PreVote(P2, TERM, at(term(0), index(0))),
        new PeerMessage.PreVoteReply(P2, TERM, TERM, false, incarnationOf(P2)),
        new PeerMessage.RequestVote(P2, TERM, at(term(0), index(0)), false),
        new PeerMessage.VoteReply(P2, TERM, false, incarnationOf(P2)),
        append(2, P2, at(term(0), index(0))),
        new PeerMessage.TimeoutNow(P2, TERM),
        new PeerMessage.EntryMissing(P2, Term.of(2), LogIndex.ZERO, incarnationOf(P2)),
        new PeerMessage.RepairRequest(P2, TERM, 300, incarnationOf(P2)),
        new PeerMessage.RepairReply(P2, Term.of(2), 300, LogIndex.of(7)),
        new PeerMessage.SnapshotRequest(P2, TERM, LogIndex.of(7), incarnationOf(P2)),
        new SelfMessage.PeerDown(P2, 1),
        new PeerMessage.ReadIndexRequest(P2, TERM, 1),
        new PeerMessage.ReadIndexReply(P2, TERM, 1, LogIndex.ZERO),
        new ClientMessage.TransferLeadership(
            Optional.empty(), TestInbox.<StatusReply<PeerId>>create().getRef()),
        new ClientMessage.ChangeMembership(
            new MembershipChange(PeerId.setOf("p9"), PeerId.setOf(), PeerId.setOf(), LogIndex.ZERO),
            TestInbox.<StatusReply<VersionedConfiguration>>create().getRef()),
        new ClientMessage.GetMembers(
            TestInbox.<StatusReply<VersionedConfiguration>>create().getRef()),
        new PeerMessage.AppendAccepted(P2, TERM, LogIndex.ZERO, 0, incarnationOf(P2), 1),
        new PeerMessage.AppendRejected(
            P2, TERM, LogIndex.ZERO, at(term(0), index(0)), 0, incarnationOf(P2)),
        new ClientMessage.Propose<>(
            new Text("x"), TestInbox.<StatusReply<String>>create().getRef()),
        new ClientMessage.Read<>(new Text("?"), TestInbox.<StatusReply<String>>create().getRef()),
        new ClientMessage.ReadWithIndex<>(
            new Text("?"),
            ReadConsistency.follower(),
            TestInbox.<StatusReply<IndexedResult<String>>>create().getRef()),
        new ClientMessage.OpenSession(TestInbox.<StatusReply<SessionId>>create().getRef()),
        new ClientMessage.ProposeOnce<>(
            new SerialNumber(SessionId.of(1), 1, 1),
            new Text("x"),
            TestInbox.<StatusReply<IndexedResult<String>>>create().getRef()),
        new ClientMessage.KeepAlive(
            SessionId.of(1), 1, TestInbox.<StatusReply<SessionId>>create().getRef()),
        new ClientMessage.CloseSession(
            SessionId.of(1), TestInbox.<StatusReply<SessionId>>create().getRef()),
        new ClientMessage.PrepareToStop(PeerId.setOf(), TestInbox.<Done>create().getRef()),
        new PeerMessage.AvoidAsLeader(P2, TERM, TERM),
        new PeerMessage.DiskNearlyFull(P2, TERM),
        new PeerMessage.ReleaseLog(P2, TERM, LogIndex.of(1)),
        new SelfMessage.EntriesRead(1, LogPosition.ORIGIN, new EntryList()),
        new SelfMessage.EntriesNotRead(1),
        new PeerMessage.StateReport(
            P2, TERM, incarnationOf(P2), LogIndex.of(1), StateFingerprint.of(7)),
        new PeerMessage.LeadershipRequest(P2, TERM),
        new PeerMessage.ReadabilityRequest(P2, TERM, 1, List.of(Bytes.EMPTY)),
        new PeerMessage.ReadabilityReply(P2, TERM, 1, List.of()),
        new SnapshotProgress.ExportForBackup(TestInbox.<StatusReply<LogPosition>>create().getRef()),
        new SnapshotProgress.Exported(META),
        new SnapshotProgress.NotExported(META.position(), "full"),
        new SnapshotProgress.DeleteExports(),
        new SelfMessage.FromHandlers(() -> {}),
        new SnapshotProgress.FingerprintLoaded(Optional.empty()),
        new SelfMessage.SaveFingerprint(),
        new SelfMessage.CheckStateRepair(),
        new ClientMessage.RepairState(TestInbox.<StatusReply<LogPosition>>create().getRef()),
        new PeerMessage.StateDigestReply(P2, TERM, LogIndex.of(1), 7),
        new SnapshotProgress.Digested(LogIndex.of(1), Optional.of(StateFingerprint.of(7))),
        new PeerMessage.InstallSnapshot(P2, Term.of(2), CHUNK),
        new PeerMessage.InstallSnapshotReply(
            P2, TERM, SnapshotReceiver.replyInstalled(CHUNK), incarnationOf(P2)),
        new ClientMessage.TakeSnapshot(TestInbox.<StatusReply<LogPosition>>create().getRef()),
        new SnapshotProgress.NotTaken(at(term(0), index(0)), "on purpose"),
        new SnapshotProgress.Restorable(1),
        new SnapshotProgress.NotRestorable(LogIndex.of(1), "on purpose"),
        new SnapshotProgress.NotChecked(),
        new SnapshotProgress.Opened(ATTEMPT, 0),
        new SnapshotProgress.Appended(ATTEMPT, 0),
        new SnapshotProgress.NotReceived(ATTEMPT, "on purpose"),
        new SnapshotProgress.Received(
            ATTEMPT, META, new SnapshotProgress.State("", Bytes.EMPTY, RuntimeState.INITIAL)),
        new SnapshotProgress.DataBehind(ATTEMPT),
        new SnapshotProgress.ChunkRead(CHUNK_RANGE, Bytes.EMPTY),
        new SnapshotProgress.ChunkNotRead(CHUNK_RANGE, "on purpose"),
        new ClientMessage.Explain(TestInbox.<Explanation>create().getRef()),
        new SelfMessage.Inspect(9, TestInbox.<PeerDetails>create().getRef()),
        new ClientMessage.GetStatus(TestInbox.<RaftStatus>create().getRef()),
        new SelfMessage.CheckElectionTimer(),
        new SelfMessage.HeartbeatTick(),
        new SelfMessage.CheckTimers(),
        new SelfMessage.Flush(),
        new SelfMessage.CheckDisk(),
        new SelfMessage.ContinueApplying(),
        new SelfMessage.RetryApply(),
        new SelfMessage.ExpirePolls(),
        new SelfMessage.LeaderActorFailed("job", TERM, "on purpose", TERM),
        new SelfMessage.LeaderActorRecovered("job"),
        new SelfMessage.GetLeadership(TestInbox.<LeadershipPeriod>create().getRef()),
        new ClientMessage.PollNotifications(
            GroupId.of(7),
            LogIndex.ZERO,
            Optional.empty(),
            TestInbox.<StatusReply<Object>>create().getRef()),
        new ClientMessage.PollKeys(
            GroupId.of(7),
            Keys.prefix("a"),
            LogIndex.ZERO,
            Optional.empty(),
            1,
            TestInbox.<StatusReply<Object>>create().getRef()),
        new SelfMessage.RenewSnapshot(),
        new SelfMessage.SnapshotBeforeStop(TestInbox.<Done>create().getRef()),
        new SelfMessage.DiscardLog(LogIndex.ZERO),
        new ClientMessage.SkipEntry(
            LogIndex.of(1), TestInbox.<StatusReply<LogPosition>>create().getRef()),
        new ClientMessage.Upgrade(true, TestInbox.<StatusReply<FormatStatus>>create().getRef()),
        new SelfMessage.RetryDiscovery());
  }

  /**
   * Messages that the peer receives from its child actors. They are not sent to each role, because
   * they stop the peer or are valid only in certain states of the peer.
   */
  private static final List<Class<?>> STATE_DEPENDENT =
      List.of(
          SelfMessage.Stored.class,
          SelfMessage.PersistenceFailed.class,
          SelfMessage.Recovered.class,
          SnapshotProgress.Loaded.class,
          SnapshotProgress.NotLoaded.class,
          SnapshotProgress.Taken.class);

  private static final Map<RaftStatus.Role, Supplier<PeerUnderTest>> PEER_IN_ROLE =
      Map.of(
          RaftStatus.Role.FOLLOWER, () -> given().inTerm(1).follower(),
          RaftStatus.Role.PRE_CANDIDATE, () -> given().inTerm(1).preCandidate(),
          RaftStatus.Role.CANDIDATE, () -> given().candidate(),
          RaftStatus.Role.LEADER, () -> given().leader());

  static Stream<RaftStatus.Role> roles() {
    return PEER_IN_ROLE.keySet().stream();
  }

  @Test
  @DisplayName("this test lists each type of message that a peer can receive")
  void listIsComplete() {
    var listed = Stream.concat(messages().stream().map(Object::getClass), STATE_DEPENDENT.stream());
    assertThat(listed.distinct().toList())
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(PeerEnvelope.class, PeerMessage.class, ClientMessage.class, SelfMessage.class)
                .flatMap(EveryMessageTest::messageTypesOf)
                .toList());
  }

  private static Stream<Class<?>> messageTypesOf(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses()).flatMap(EveryMessageTest::messageTypesOf)
        : Stream.of(type);
  }

  @ParameterizedTest
  @FullTier
  @MethodSource("roles")
  @DisplayName("each message has a handler in each role")
  void hasAHandler(RaftStatus.Role role) {
    for (var message : messages()) {
      var peer = PEER_IN_ROLE.get(role).get();
      assertThat(peer.role()).isEqualTo(role);
      peer.kit()
          .run(message instanceof PeerMessage toPeer ? new PeerEnvelope(GROUP, toPeer) : message);
      assertThat(peer.kit().returnedBehavior())
          .as("%s in %s", message, role)
          .isNotSameAs(Behaviors.unhandled());
    }
  }

  @ParameterizedTest
  @MethodSource("roles")
  @DisplayName("an unexpected message from PeerPersistence stops the peer")
  void unexpectedMessageStopsThePeer(RaftStatus.Role role) {
    var peer = PEER_IN_ROLE.get(role).get();
    assertThat(catchThrowable(() -> peer.kit().run(new SelfMessage.Stored(99))))
        .isInstanceOf(IllegalStateException.class);
    assertThat(
            catchThrowable(() ->
                peer.kit()
                    .run(
                        new SelfMessage.Recovered(
                            TERM,
                            Optional.empty(),
                            0,
                            Optional.empty(),
                            LogPosition.ORIGIN,
                            new EntryList(),
                            Optional.empty(),
                            true,
                            0))))
        .isInstanceOf(IllegalStateException.class);
  }
}
