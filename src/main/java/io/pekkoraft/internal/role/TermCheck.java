package io.pekkoraft.internal.role;

import io.pekkoraft.internal.peer.Peer;
import io.pekkoraft.internal.peer.PeerState;
import io.pekkoraft.internal.protocol.PeerMessage;
import io.pekkoraft.internal.protocol.PeerMessage.FromMember;
import io.pekkoraft.internal.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.protocol.PeerMessage.Reply;
import java.util.function.BiFunction;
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

  /**
   * Whether to handle a message at all. Peers do not send messages to themselves, so a message with
   * this peer's own id comes from another peer with the same id.
   */
  boolean accepts(Role role, PeerMessage message) {
    return !message.from().equals(state.id())
        && !(message instanceof FromMember && rejectSender(role, message));
  }

  /** Handles a message by its term, and ignores the message if its term is outdated. */
  <M extends PeerMessage> Role handle(
      Role role, M message, BiFunction<Role, M, Role> onCurrentTerm) {
    return handle(role, message, onCurrentTerm, (receiver, ignored) -> receiver);
  }

  /**
   * Handles a message by its term (§5.1). A message of a newer term makes the peer a follower,
   * which then handles the message.
   *
   * @param onCurrentTerm handles a message of the current or a newer term
   * @param onOutdatedTerm handles a message of an older term
   */
  <M extends PeerMessage> Role handle(
      Role role,
      M message,
      BiFunction<Role, M, Role> onCurrentTerm,
      BiFunction<Role, M, Role> onOutdatedTerm) {
    if (message.term().isNewerThan(state.term())) {
      return onCurrentTerm.apply(become.toFollower(message.term()), message);
    }
    return state.term().isNewerThan(message.term())
        ? onOutdatedTerm.apply(role, message)
        : onCurrentTerm.apply(role, message);
  }

  /**
   * Rejects messages of peers that are not members, and replies whose incarnation differs from the
   * one that the group knows.
   *
   * @return whether the message was rejected
   */
  boolean rejectSender(Role role, PeerMessage message) {
    if (role.isMember(message.from())) {
      return message instanceof Reply reply && rejectOtherIncarnation(role, reply);
    }
    peer.peerEventLog()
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
