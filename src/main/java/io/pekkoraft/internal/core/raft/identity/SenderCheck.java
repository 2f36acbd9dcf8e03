package io.pekkoraft.internal.core.raft.identity;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromMember;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.Reply;
import java.util.Optional;
import org.slf4j.event.Level;

/**
 * Checks who has sent a message, before any rule of Raft sees it. The paper assumes that each peer
 * keeps its disk and only hears from its own group. In practice, a node may be started with an
 * empty or a wrong data directory. Such a peer has forgotten its votes and entries, so its replies
 * must not count (thesis §3.8). This class also answers peers that do not belong to a group yet.
 */
public final class SenderCheck {
  /** What the receiving role has to do with a message. */
  public enum Verdict {
    /** Handle the message by the rules of Raft. */
    ACCEPT,
    /** Do nothing. This class has answered the message if that was necessary. */
    IGNORE,
    /**
     * Give up candidacy or leadership, because the message shows that this peer is the wrong one.
     */
    WITHDRAW
  }

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final OtherGroupDetector otherGroups;
  private final GroupDiscoveryReplies discoveryReplies;
  private final KnownPeers configuredPeers = new ConfiguredPeers();

  public SenderCheck(PeerContext context, PeerState state, Outbox outbox) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.otherGroups = new OtherGroupDetector(context, state, outbox);
    this.discoveryReplies = new GroupDiscoveryReplies(state, outbox, otherGroups);
  }

  /**
   * @param known the other peers as the current role knows them
   * @param leader the leader of the current term, if this peer knows it
   */
  public Verdict check(PeerEnvelope envelope, KnownPeers known, Optional<PeerId> leader) {
    var message = envelope.message();
    if (!envelope.group().equals(state.groupId()) && !(message instanceof DiscoverGroup)) {
      otherGroups.heard(envelope);
      return isExpectedByOtherGroup() ? Verdict.WITHDRAW : Verdict.IGNORE;
    }
    if (message.from().equals(state.id())) {
      return Verdict.IGNORE; // Peers send nothing to themselves, so another peer has the same id.
    }
    if (message instanceof PeerMessage.Formation) {
      if (message instanceof DiscoverGroup request) {
        discoveryReplies.answer(known, request);
      }
      return Verdict.IGNORE;
    }
    if (message instanceof IncarnationMismatch report) {
      var byLeader =
          report.term().equals(state.term()) && leader.equals(Optional.of(report.from()));
      return state.acceptMismatch(report, byLeader) ? Verdict.WITHDRAW : Verdict.IGNORE;
    }
    return message instanceof FromMember && !isFromMember(known, message)
        ? Verdict.IGNORE
        : Verdict.ACCEPT;
  }

  private boolean isFromMember(KnownPeers known, PeerMessage message) {
    if (known.isMember(message.from())) {
      return !(message instanceof Reply reply) || hasKnownIncarnation(known, reply);
    }
    context
        .peerEventLog()
        .log(
            Level.DEBUG,
            "ignored a message from peer {}, which is not a member of the group: {}",
            message.from(),
            message);
    return false;
  }

  /** Tells the sender if the group knows it under another incarnation. */
  private boolean hasKnownIncarnation(KnownPeers known, Reply reply) {
    if (known.checkIncarnation(reply)) {
      return true;
    }
    known.onOtherIncarnation(reply.from());
    var version = state.membership().version();
    outbox.sendNow(
        reply.from(),
        new IncarnationMismatch(state.id(), state.term(), version, reply.incarnation()));
    return false;
  }

  /** Returns whether this peer may not be the one that its group expects, and so must not lead. */
  public boolean isThisPeerSuspect() {
    return state.hasIncarnationMismatch() || isExpectedByOtherGroup();
  }

  /** See {@link OtherGroupDetector#isExpectedByOtherGroup}. */
  public boolean isExpectedByOtherGroup() {
    return otherGroups.isExpectedByOtherGroup();
  }

  public OtherGroupDetector otherGroups() {
    return otherGroups;
  }

  /** The peers in this peer's current configuration. */
  public KnownPeers configuredPeers() {
    return configuredPeers;
  }

  private final class ConfiguredPeers implements KnownPeers {
    @Override
    public boolean isMember(PeerId other) {
      return state.configuration().contains(other);
    }

    @Override
    public boolean checkIncarnation(Reply reply) {
      return state.configuration().allows(reply.from(), reply.incarnation());
    }
  }
}
