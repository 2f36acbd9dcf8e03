package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.rules.election.VoteTally;
import io.pekkoraft.protocol.ClientMessage.PrepareToStop;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import java.util.SortedSet;
import org.apache.pekko.actor.typed.Behavior;

/** A role that asks for votes or pre-votes (§5.2). */
abstract class AbstractCandidate extends Role {
  private final VoteTally tally;

  AbstractCandidate(Peer peer, RoleTransitions become) {
    super(peer, become);
    this.tally = new VoteTally(state.configuration());
  }

  /** Called when a quorum has granted its votes or pre-votes. Returns the next role. */
  abstract Role won();

  /** Counts the vote or pre-vote that {@code voter} has granted, and returns the next role. */
  protected final Role count(PeerId voter) {
    return tally.add(voter) ? won() : this;
  }

  @Override
  final Optional<SortedSet<PeerId>> votes() {
    return Optional.of(tally.granted());
  }

  @Override
  final Optional<PeerId> leader() {
    return Optional.empty();
  }

  /** Recognizes the sender as the leader of this term, and handles its message as a follower. */
  protected final Behavior<RaftMessage> follow(FromLeader message) throws Exception {
    return become.toFollowerOf(Optional.of(message.from())).handle(message);
  }

  /** The peer is about to be stopped, so it must not become leader. */
  @Override
  final Role onPrepareToStop(PrepareToStop request) {
    super.onPrepareToStop(request);
    return become.toFollowerOf(Optional.empty());
  }

  @Override
  final Role onOwnIncarnationMismatch() {
    return become.toFollowerOf(Optional.empty());
  }
}
