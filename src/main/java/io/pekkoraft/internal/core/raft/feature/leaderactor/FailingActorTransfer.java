package io.pekkoraft.internal.core.raft.feature.leaderactor;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted.Cause;
import io.pekkoraft.internal.core.raft.leader.LeaderParts;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AvoidAsLeader;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Transfers leadership if a leader's actor {@linkplain LeaderActorFailures keeps failing} on this
 * node. A follower that has reported such failures itself is not chosen. So if the actor fails on
 * every node, leadership stays with the last one, which goes on restarting the actor.
 *
 * <p>The exception is a follower whose failures are older than a successful run on this node. Their
 * cause may have been an outage that affected all nodes and has ended. If the actor fails on that
 * follower again, its failures are the newer ones, so leadership does not rotate.
 */
public final class FailingActorTransfer implements PeerFeature {
  /** The request of a follower expires if it is not repeated for this many heartbeats. */
  private static final int VALID_HEARTBEATS = 20;

  /** The heartbeats between two transfers, because a transfer that fails delays all commands. */
  private static final int TRANSFER_BACKOFF_HEARTBEATS = 200;

  private final LeaderActorFailures failures;
  private final LeaderParts leader;

  /** The request of each follower to avoid. */
  private final SortedMap<PeerId, Request> avoided = new TreeMap<>();

  private int heartbeatsUntilTransfer;

  private record Request(Term lastFailure, int heartbeatsLeft) {
    Request afterHeartbeat() {
      return new Request(lastFailure, heartbeatsLeft - 1);
    }
  }

  public FailingActorTransfer(LeaderActorFailures failures, LeaderParts leader) {
    this.failures = failures;
    this.leader = leader;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(
        AvoidAsLeader.class,
        request ->
            avoided.put(request.from(), new Request(request.lastFailure(), VALID_HEARTBEATS)));
  }

  @Override
  public boolean avoidsAsLeader(PeerId follower) {
    return avoided.containsKey(follower);
  }

  @Override
  public void onHeartbeat() {
    avoided.replaceAll((follower, request) -> request.afterHeartbeat());
    avoided.values().removeIf(request -> request.heartbeatsLeft() == 0);
    heartbeatsUntilTransfer = Math.max(0, heartbeatsUntilTransfer - 1);
    if (heartbeatsUntilTransfer == 0 && failures.isFailingInThisTerm()) {
      var successor = leader.successors().best(this::canTakeOver);
      successor.ifPresent(to -> heartbeatsUntilTransfer = TRANSFER_BACKOFF_HEARTBEATS);
      leader.transfer().start(successor, Cause.LEADER_ACTOR_FAILING);
    }
  }

  /** A follower that has acknowledged an entry of this term has sent its request before that. */
  private boolean canTakeOver(PeerId follower) {
    var replicator = leader.replicator();
    var followers = replicator.followers();
    return (!avoidsAsLeader(follower)
            || failures.hasSucceededAfter(avoided.get(follower).lastFailure()))
        && followers.match(follower).isAtLeast(replicator.firstOwnIndex())
        && followers.recentlyHeard().contains(follower)
        && !followers.isPaused(follower)
        && !replicator.catchUp().isRefilling(follower);
  }
}
