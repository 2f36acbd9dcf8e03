package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.Envelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromMember;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVoteReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.Reply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import io.pekkoraft.protocol.RaftMessage;
import org.apache.pekko.actor.typed.Behavior;
import org.slf4j.event.Level;

/** Decides which messages of other peers a peer handles, by their term and sender (§5.1, §6). */
final class TermCheck {
  private final Peer peer;
  private final PeerState state;
  private final RoleTransitions become;

  TermCheck(Peer peer, RoleTransitions become) {
    this.peer = peer;
    this.state = peer.state();
    this.become = become;
  }

  /** Passes a message to {@code role}, unless it comes from another group or must be ignored. */
  Behavior<RaftMessage> receive(Role role, Envelope envelope) throws Exception {
    var message = envelope.message();
    if (!envelope.group().equals(state.groupId()) && !(message instanceof DiscoverGroup)) {
      peer.otherGroupDetector().heard(envelope);
      return role.onOtherGroup();
    }
    if (!accepts(role, message)) {
      return role;
    }
    if (message instanceof RequestVote request && role.isDisruptive(request)) {
      return role;
    }
    return isIndependentOfTerm(message) ? role.handle(message) : handleByTerm(role, message);
  }

  /**
   * Whether to handle a message at all. Peers do not send messages to themselves, so a message with
   * this peer's own id comes from another peer with the same id.
   */
  private boolean accepts(Role role, PeerMessage message) {
    return !message.from().equals(state.id())
        && !(message instanceof FromMember && rejectSender(role, message));
  }

  private static boolean isIndependentOfTerm(PeerMessage message) {
    return message instanceof PreVote
        || message instanceof IncarnationMismatch
        || message instanceof PeerMessage.Formation;
  }

  /**
   * A newer term makes the peer a follower, which then handles the message (Figure 2, all servers).
   * A request of an older term is rejected (rule 1 of AppendEntries and of RequestVote, §5.1).
   */
  private Behavior<RaftMessage> handleByTerm(Role role, PeerMessage message) throws Exception {
    if (message.term().isNewerThan(state.term())) {
      return become.toFollower(message.term()).handle(message);
    }
    if (message.term().equals(state.term()) || countsFromOlderTerm(message)) {
      return role.handle(message);
    }
    rejectOutdated(message);
    return role;
  }

  /** A peer that has missed an election can still grant a pre-vote. */
  private static boolean countsFromOlderTerm(PeerMessage message) {
    return message instanceof PreVoteReply;
  }

  /** Tells a leader or candidate of an older term the current term. */
  private void rejectOutdated(PeerMessage message) {
    var from = message.from();
    if (message instanceof AppendEntries request) {
      peer.leaderContact().heardDeposedLeader(request.term(), from);
      // The sender may lead again by now, and must not take this for a reply to one of its new
      // rounds.
      peer.outbox().sendNow(from, AppendReplies.rejection(state, request, 0));
    } else if (message instanceof RequestVote) {
      peer.outbox()
          .sendNow(from, new VoteReply(state.id(), state.term(), false, state.incarnation()));
    }
  }

  /**
   * Rejects messages of peers that are not members, and replies whose incarnation differs from the
   * one that the group knows.
   *
   * @return whether the message was rejected
   */
  private boolean rejectSender(Role role, PeerMessage message) {
    if (role.isMember(message.from())) {
      return message instanceof Reply reply && rejectOtherIncarnation(role, reply);
    }
    peer.context()
        .peerEventLog()
        .log(
            Level.DEBUG,
            "ignored a message from peer {}, which is not a member of the group: {}",
            message.from(),
            message);
    return true;
  }

  private boolean rejectOtherIncarnation(Role role, Reply reply) {
    if (role.checkIncarnation(reply)) {
      return false;
    }
    role.onOtherIncarnation(reply.from());
    var version = state.membership().version();
    peer.outbox()
        .sendNow(
            reply.from(),
            new IncarnationMismatch(state.id(), state.term(), version, reply.incarnation()));
    return true;
  }
}
