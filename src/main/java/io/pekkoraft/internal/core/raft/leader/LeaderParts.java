package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import java.util.function.Supplier;

/**
 * Creates and holds the components of the leader role, which last for one term. The role class
 * {@code Leader} and the leader's {@linkplain PeerFeature features} obtain the components from this
 * record, which has no logic of its own.
 */
public record LeaderParts(
    Replicator replicator,
    HeartbeatSender heartbeats,
    LeaderCommands commands,
    LeaderSessions sessions,
    LeaderReads reads,
    LeaderMembership membership,
    LeadershipTransfer transfer,
    TransferTargets successors) {

  /**
   * Creates the components for a peer that has just won an election.
   *
   * @param features supplies the leader's features. A supplier is needed because the features are
   *     created after the components
   */
  public static LeaderParts of(Peer peer, Supplier<PeerFeature> features) {
    var context = peer.context();
    var state = peer.state();
    var outbox = peer.outbox();
    var contact = peer.leaderContact();
    var applier = peer.applier();
    var replicator =
        new Replicator(
            context, state, peer.persistence(), outbox, peer.snapshots(), applier, contact);
    var heartbeats = new HeartbeatSender(context, state, outbox, replicator);
    var admission =
        new CommandAdmission(
            context,
            state,
            peer.persistence(),
            applier,
            peer.applyRetry(),
            peer.snapshots(),
            peer.stateFault());
    var successors = new TransferTargets(context, state, contact, replicator, heartbeats, features);
    var transfer =
        new LeadershipTransfer(
            context,
            state,
            outbox,
            applier,
            peer.applyRetry(),
            peer.applyLoop(),
            contact,
            peer.transferReply(),
            replicator,
            successors);
    var readability =
        new ReadabilityCheck(context, state, outbox, contact, replicator.followers(), applier);
    var commands =
        new LeaderCommands(
            context,
            state,
            admission,
            readability,
            applier.decoded(),
            replicator,
            transfer::successor);
    return new LeaderParts(
        replicator,
        heartbeats,
        commands,
        new LeaderSessions(context, state, commands),
        new LeaderReads(
            context, state, outbox, applier, peer.readReplies(), replicator, heartbeats),
        new LeaderMembership(
            context, state, contact, replicator, heartbeats, transfer, successors, features),
        transfer,
        successors);
  }
}
