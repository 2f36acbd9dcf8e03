package io.pekkoraft.internal.core.raft.feature.slow;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted.Cause;
import io.pekkoraft.internal.core.raft.leader.FollowerTracker;
import io.pekkoraft.internal.core.raft.leader.LeaderParts;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.ApplyLoop;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AvoidAsLeader;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Tracks which followers have reported an {@link ApplyBacklog}, and hands leadership to a follower
 * without one if this leader was elected in spite of its own backlog.
 *
 * <p>A backlog from the leader's own term causes no transfer. The followers would probably be just
 * as slow with those commands, and the clients would lose their results.
 */
public final class LeaderBacklogs implements PeerFeature {
  private static final int VALID_HEARTBEATS = 20;

  /** Twice the age that followers report, because they start on an entry after the leader. */
  private static final Duration OWN_BACKLOG = ApplyLoop.BACKLOG.multipliedBy(2);

  private final PeerContext context;
  private final ApplierView applier;
  private final ApplyLoop applyLoop;
  private final LeaderParts leader;

  /** For each follower with a backlog, the number of heartbeats until its report expires. */
  private final SortedMap<PeerId, Integer> reports = new TreeMap<>();

  private final TransferAttempts attempts;

  public LeaderBacklogs(
      PeerContext context, ApplierView applier, ApplyLoop applyLoop, LeaderParts leader) {
    this.applyLoop = applyLoop;
    this.context = context;
    this.applier = applier;
    this.leader = leader;
    this.attempts = new TransferAttempts(context.nanoTime());
  }

  @Override
  public void onPeerMessage(PeerMessage message) {
    if (message instanceof AvoidAsLeader request && request.reportsBacklog()) {
      reports.put(request.from(), VALID_HEARTBEATS);
    }
  }

  @Override
  public boolean hasBacklog(PeerId follower) {
    return reports.containsKey(follower);
  }

  @Override
  public void onHeartbeat() {
    reports.replaceAll((_, heartbeats) -> heartbeats - 1);
    reports.values().removeIf(heartbeats -> heartbeats == 0);
    if (leader.replicator().firstOwnIndex().isAfter(applier.lastApplied())
        && applyLoop.backlogAge().compareTo(OWN_BACKLOG) >= 0
        && !leader.transfer().isUnderWay()) {
      Optional<PeerId> successor =
          attempts.next(
              among -> leader.successors().best(among.and(this::canTakeOver)), context.nanoTime());
      leader.transfer().start(successor, Cause.APPLY_BACKLOG);
    }
  }

  private boolean canTakeOver(PeerId follower) {
    FollowerTracker followers = leader.replicator().followers();
    return !hasBacklog(follower)
        && followers.match(follower).isAtLeast(leader.replicator().firstOwnIndex())
        && followers.recentlyHeard().contains(follower)
        && !followers.isPaused(follower)
        && !leader.replicator().catchUp().isRefilling(follower);
  }
}
