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
 * Checks the identity of the sender of each peer message, before the current role applies the rules
 * of Raft to the message.
 *
 * <p>The Raft paper assumes that each peer keeps its disk and hears only from its own group. In
 * practice, a node may be started with an empty or a wrong data directory (the directory in which
 * the node stores the data of its peers). The node's peer has then forgotten its votes and entries,
 * so its replies must not count (thesis §3.8). To detect this, every message carries the id of the
 * sender's group. Replies to vote and append requests, among others, also carry the sender's
 * <em>incarnation</em>, a random number that a peer chooses when it starts with an empty disk.
 *
 * <p>This class also answers the discovery requests with which peers that do not belong to a group
 * yet search for their group; see {@link GroupFormation}.
 */
public final class SenderCheck {
  /** The result of the check: what the current role has to do with the message. */
  public enum Verdict {
    /** Handle the message by the rules of Raft. */
    ACCEPT,
    /**
     * Drop the message. If the message needed an answer, {@link SenderCheck} has already sent it.
     */
    IGNORE,
    /**
     * Drop the message and give up any candidacy or leadership. The message shows that this peer is
     * not the peer that the group expects, for example because it was started with the wrong data
     * directory.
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
   * Checks the sender of a message, and returns what the current role has to do with the message.
   *
   * @param known the other peers, as seen by the current role
   * @param leader the leader of the current term; empty if this peer does not know the leader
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
    if (otherGroups.isSuspended()) {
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

  /**
   * Returns whether the sender of {@code reply} has the incarnation that the group has recorded for
   * it, if any. If the incarnation differs, sends {@code IncarnationMismatch} to the sender.
   */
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

  /**
   * Returns whether this peer must not lead because it might not be the peer that the group
   * expects. Either its group knows it under another incarnation, or {@linkplain
   * #isExpectedByOtherGroup another group expects it}.
   */
  public boolean isThisPeerSuspect() {
    return state.hasIncarnationMismatch() || isExpectedByOtherGroup();
  }

  /**
   * Returns whether this peer's node has probably been started with the wrong data directory,
   * because the leader of another group replicates to this peer. See {@link
   * OtherGroupDetector#isExpectedByOtherGroup}.
   */
  public boolean isExpectedByOtherGroup() {
    return otherGroups.isExpectedByOtherGroup();
  }

  public OtherGroupDetector otherGroups() {
    return otherGroups;
  }

  /**
   * Returns a view that contains exactly the peers in this peer's current configuration. A role
   * uses this view unless it has its own, as the leader does.
   */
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
