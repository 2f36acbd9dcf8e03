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
 * Transfers leadership if a leader's actor (an application actor that runs on the leader's node)
 * {@linkplain LeaderActorFailures keeps failing} on this node.
 *
 * <p>A follower that reports such failures on its own node is not chosen as the target of this
 * transfer. If the actor fails on every node, leadership therefore stays with the last node that
 * was tried, which keeps restarting the actor.
 *
 * <p>As an exception, such a follower can be chosen if the actor had a successful run on this node
 * in a later term than the follower's last failure. A run is successful if the actor ran for a
 * minute or stopped itself without failing. That success suggests that the follower's failures were
 * caused by an outage that affected all nodes and has ended since. If the actor fails on that
 * follower again, the follower's failures are newer than the successful run and the follower is
 * avoided again, so leadership does not rotate endlessly.
 */
public final class FailingActorTransfer implements PeerFeature {
  /**
   * The number of heartbeats after which a follower's {@link AvoidAsLeader} request expires if the
   * follower does not repeat it.
   */
  private static final int VALID_HEARTBEATS = 20;

  /**
   * The minimum number of heartbeats between two attempts to transfer leadership. Attempts are
   * spaced out because the leader accepts no commands during a transfer, even if the transfer fails
   * in the end.
   */
  private static final int TRANSFER_BACKOFF_HEARTBEATS = 200;

  private final LeaderActorFailures failures;
  private final LeaderParts leader;

  /**
   * The followers that have recently asked not to be made the leader, each with its latest request.
   */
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

  /**
   * Returns true if {@code follower} is a suitable transfer target. Among other conditions, the
   * follower must have acknowledged an entry of this term. A follower sends {@link AvoidAsLeader}
   * before that acknowledgement, so by then the leader normally knows whether the follower has to
   * be avoided.
   */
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
