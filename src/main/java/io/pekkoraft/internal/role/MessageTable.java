package io.pekkoraft.internal.role;

import io.pekkoraft.ClientMessage;
import io.pekkoraft.ClientMessage.ChangeMembership;
import io.pekkoraft.ClientMessage.Explain;
import io.pekkoraft.ClientMessage.GetMembers;
import io.pekkoraft.ClientMessage.GetStatus;
import io.pekkoraft.ClientMessage.Inspect;
import io.pekkoraft.ClientMessage.PrepareToStop;
import io.pekkoraft.ClientMessage.Propose;
import io.pekkoraft.ClientMessage.ReadRequest;
import io.pekkoraft.ClientMessage.Request;
import io.pekkoraft.ClientMessage.SessionRequest;
import io.pekkoraft.ClientMessage.SkipEntry;
import io.pekkoraft.ClientMessage.TakeSnapshot;
import io.pekkoraft.ClientMessage.TransferLeadership;
import io.pekkoraft.RaftMessage;
import io.pekkoraft.internal.peer.Peer;
import io.pekkoraft.internal.protocol.Envelope;
import io.pekkoraft.internal.protocol.PeerMessage;
import io.pekkoraft.internal.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.protocol.PeerMessage.PreVoteReply;
import io.pekkoraft.internal.protocol.PeerMessage.Quiesce;
import io.pekkoraft.internal.protocol.PeerMessage.QuiesceAck;
import io.pekkoraft.internal.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.protocol.PeerMessage.StateDigestReply;
import io.pekkoraft.internal.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.protocol.PeerMessage.VoteReply;
import io.pekkoraft.internal.protocol.PeerMessage.Wake;
import io.pekkoraft.internal.protocol.ReadBatch;
import io.pekkoraft.internal.protocol.SelfMessage.CheckDisk;
import io.pekkoraft.internal.protocol.SelfMessage.ContinueApplying;
import io.pekkoraft.internal.protocol.SelfMessage.ElectionTimeout;
import io.pekkoraft.internal.protocol.SelfMessage.Flush;
import io.pekkoraft.internal.protocol.SelfMessage.HeartbeatTick;
import io.pekkoraft.internal.protocol.SelfMessage.PeerDown;
import io.pekkoraft.internal.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.protocol.SelfMessage.RetryApply;
import io.pekkoraft.internal.protocol.SelfMessage.RetryDiscovery;
import io.pekkoraft.internal.protocol.SelfMessage.StoreFailed;
import io.pekkoraft.internal.protocol.SelfMessage.Stored;
import io.pekkoraft.internal.protocol.SnapshotProgress;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.ReceiveBuilder;

/** Passes each message to its handler in the peer's current role. */
final class MessageTable {
  private final Role role;
  private final Peer peer;
  private final TermCheck termCheck;
  private final Receive<RaftMessage> peerMessages;
  private final Receive<RaftMessage> requests;

  MessageTable(Role role, Peer peer, TermCheck termCheck) {
    this.role = role;
    this.peer = peer;
    this.termCheck = termCheck;
    this.peerMessages = peerMessages();
    this.requests = requests();
  }

  Receive<RaftMessage> all() {
    return ReceiveBuilder.<RaftMessage>create()
        .onMessage(Envelope.class, this::onEnvelope)
        .onMessage(ReadBatch.class, batch -> onReads(batch.reads().take()))
        .onMessage(ClientMessage.class, this::onRequest)
        .onMessage(Stored.class, role::onStored)
        .onMessage(Flush.class, flush -> role.onFlush())
        .onMessage(ContinueApplying.class, next -> role.onContinueApplying())
        .onMessage(RetryApply.class, retry -> role.onRetryApply())
        .onMessage(
            HeartbeatTick.class,
            tick -> role instanceof Leader leader ? leader.onHeartbeatTick() : role)
        .onMessage(ElectionTimeout.class, timeout -> role.onElectionTimerMessage())
        .onMessage(PeerDown.class, role::onPeerDown)
        .onMessage(SnapshotProgress.Digested.class, role::onDigested)
        .onMessage(SnapshotProgress.TakeResult.class, role::onSnapshotTakeResult)
        .onMessage(
            SnapshotProgress.ReceiveResult.class,
            result ->
                role instanceof Follower follower ? follower.onSnapshotReceiveResult(result) : role)
        .onMessage(
            SnapshotProgress.ReadResult.class,
            result -> role instanceof Leader leader ? leader.onSnapshotReadResult(result) : role)
        // Only group formation, which ends before the first role begins, needs this timer message.
        .onMessage(RetryDiscovery.class, ignored -> role)
        .onMessage(CheckDisk.class, check -> role.onCheckDisk())
        .onMessage(Recovered.class, role::onRecovered)
        .onMessage(SnapshotProgress.Loaded.class, role::onRecovered)
        .onMessage(StoreFailed.class, failure -> role.onFailed("store", failure.cause()))
        .onSignal(
            ChildFailed.class,
            failure -> role.onFailed(failure.getRef().path().name(), failure.cause()))
        .onSignal(PostStop.class, stop -> role.onStop())
        .onSignal(PreRestart.class, restart -> role.onStop())
        .build();
  }

  private Receive<RaftMessage> peerMessages() {
    return ReceiveBuilder.<RaftMessage>create()
        .onMessage(
            AppendEntries.class,
            m -> handle(m, asFollower(Follower::onAppendEntries), Role::answerOutdatedTerm))
        .onMessage(
            AppendAccepted.class,
            m -> handle(m, onlyInRole(Leader.class, Leader::onAppendAccepted)))
        .onMessage(
            AppendRejected.class,
            m -> handle(m, onlyInRole(Leader.class, Leader::onAppendRejected)))
        .onMessage(PreVote.class, role::onPreVote)
        .onMessage(PreVoteReply.class, role::onPreVoteReply)
        .onMessage(RequestVote.class, role::onRequestVote)
        .onMessage(
            VoteReply.class, m -> handle(m, onlyInRole(Candidate.class, Candidate::onVoteReply)))
        .onMessage(
            ReadIndexRequest.class,
            m -> handle(m, onlyInRole(Leader.class, Leader::onReadIndexRequest)))
        .onMessage(
            ReadIndexReply.class,
            m -> handle(m, onlyInRole(Follower.class, Follower::onReadIndexReply)))
        .onMessage(
            TimeoutNow.class, m -> handle(m, onlyInRole(Follower.class, Follower::onTimeoutNow)))
        .onMessage(
            Quiesce.class,
            m -> handle(m, asFollower(Follower::onQuiesce), Role::answerOutdatedTerm))
        .onMessage(QuiesceAck.class, m -> handle(m, onlyInRole(Leader.class, Leader::onQuiesceAck)))
        .onMessage(Wake.class, m -> handle(m, Role::onWake, Role::onWake))
        .onMessage(InstallSnapshot.class, m -> handle(m, asFollower(Follower::onInstallSnapshot)))
        .onMessage(
            InstallSnapshotReply.class,
            m -> handle(m, onlyInRole(Leader.class, Leader::onInstallSnapshotReply)))
        .onMessage(IncarnationMismatch.class, role::onIncarnationMismatch)
        .onMessage(
            StateDigestReply.class,
            m -> handle(m, onlyInRole(Leader.class, Leader::onStateDigestReply)))
        .onMessage(DiscoverGroup.class, role::onDiscoverGroup)
        // This peer already belongs to a group, so it ignores the other messages of formation.
        .onMessage(PeerMessage.Formation.class, ignored -> role)
        .build();
  }

  private Receive<RaftMessage> requests() {
    return ReceiveBuilder.<RaftMessage>create()
        .onMessage(Propose.class, m -> ifLeader(m, leader -> leader.onPropose(m)))
        .onMessage(ReadRequest.class, read -> onReads(List.of(read)))
        .onMessage(SessionRequest.class, m -> ifLeader(m, leader -> leader.onSessionRequest(m)))
        .onMessage(TakeSnapshot.class, role::onTakeSnapshot)
        .onMessage(
            TransferLeadership.class, m -> ifLeader(m, leader -> leader.onTransferLeadership(m)))
        .onMessage(ChangeMembership.class, m -> ifLeader(m, leader -> leader.onChangeMembership(m)))
        .onMessage(SkipEntry.class, m -> ifLeader(m, leader -> leader.onSkipEntry(m)))
        .onMessage(GetMembers.class, m -> ifLeader(m, leader -> leader.onGetMembers(m)))
        .onMessage(PrepareToStop.class, role::onPrepareToStop)
        .onMessage(GetStatus.class, role::onGetStatus)
        .onMessage(Inspect.class, role::onInspect)
        .onMessage(Explain.class, role::onExplain)
        .build();
  }

  private Behavior<RaftMessage> onEnvelope(Envelope envelope) throws Exception {
    var message = envelope.message();
    var isDiscovery = message instanceof DiscoverGroup;
    if (isDiscovery || envelope.group().equals(peer.state().groupId())) {
      return termCheck.accepts(role, message) ? peerMessages.receiveMessage(message) : role;
    }
    peer.otherGroupDetector().heard(envelope);
    return role instanceof Leader leader ? leader.stepDownIfExpectedByOtherGroup() : role;
  }

  private Behavior<RaftMessage> onRequest(ClientMessage request) throws Exception {
    role.beforeRequest(request);
    return requests.receiveMessage(request);
  }

  private Role onReads(List<ReadRequest<?>> reads) {
    reads.forEach(role::onRead);
    return role;
  }

  private <M extends PeerMessage> Role handle(M message, BiFunction<Role, M, Role> onCurrentTerm) {
    return termCheck.handle(role, message, onCurrentTerm);
  }

  private <M extends PeerMessage> Role handle(
      M message,
      BiFunction<Role, M, Role> onCurrentTerm,
      BiFunction<Role, M, Role> onOutdatedTerm) {
    return termCheck.handle(role, message, onCurrentTerm, onOutdatedTerm);
  }

  /** Handles a message only in the role {@code receiver}. Other roles ignore the message. */
  private static <R extends Role, M> BiFunction<Role, M, Role> onlyInRole(
      Class<R> receiver, BiFunction<R, M, Role> handler) {
    return (role, message) ->
        receiver.isInstance(role) ? handler.apply(receiver.cast(role), message) : role;
  }

  /**
   * Handles a message that only a leader sends. The receiver first becomes a follower of the
   * sender, if it is not one already (§5.2).
   */
  private static <M extends PeerMessage> BiFunction<Role, M, Role> asFollower(
      BiFunction<Follower, M, Role> handler) {
    return (role, message) -> handler.apply(role.follow(message.from()), message);
  }

  /** Passes a request to {@code handler} if this peer leads, and refuses it otherwise. */
  private Role ifLeader(Request<?> request, Function<Leader, Role> handler) {
    return role instanceof Leader leader ? handler.apply(leader) : role.refuse(request);
  }
}
