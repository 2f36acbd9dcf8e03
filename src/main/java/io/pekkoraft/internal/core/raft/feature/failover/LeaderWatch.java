package io.pekkoraft.internal.core.raft.feature.failover;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.core.raft.peer.LeasePromise;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PeerDown;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Starts an election early when the leader's process has stopped, for example after a crash. In the
 * paper, the followers would wait for a whole election timeout. Here a follower asks its node's
 * failure detector to watch the leader. If the leader may only be slow or disconnected, the
 * follower still relies on its election timer.
 */
public final class LeaderWatch implements PeerFeature {
  private final PeerContext context;
  private final LeasePromise leasePromise;
  private final StaggeredElection election;
  private final Runnable forgetLeader;
  private Optional<Watched> watched = Optional.empty();

  /**
   * @param uid identifies the leader's process. A different uid means that the node was restarted,
   *     so that its peer no longer leads
   */
  private record Watched(PeerId leader, long uid) {}

  /**
   * @param forgetLeader makes this peer a follower that knows no leader
   */
  public LeaderWatch(
      PeerContext context,
      LeasePromise leasePromise,
      StaggeredElection election,
      Runnable forgetLeader) {
    this.context = context;
    this.leasePromise = leasePromise;
    this.election = election;
    this.forgetLeader = forgetLeader;
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(PeerDown.class, this::onPeerDown);
  }

  /** Starts to watch the leader as soon as the failure detector knows the uid of its process. */
  @Override
  public void onPeerMessage(PeerMessage message) {
    if (watched.isEmpty() && message instanceof FromLeader) {
      var uid = context.failureDetector().uid(message.from());
      if (uid.isPresent()) {
        watched = Optional.of(new Watched(message.from(), uid.getAsLong()));
        context
            .failureDetector()
            .watch(message.from(), uid.getAsLong(), context.actor().getSelf().narrow());
      }
    }
  }

  private void onPeerDown(PeerDown report) {
    if (!hasLeaderStopped(report)) {
      return;
    }
    if (leasePromise.isValid()) {
      var wait = SchedulerTimers.atLeastANanosecond(leasePromise.remaining());
      context.timers().startSingleTimer(report, report, wait);
    } else {
      forgetLeader.run();
      election.shortenTimeoutAfterStopOf(report.peer());
    }
  }

  /**
   * The report may have been deferred until the end of a lease promise, and the leader's node may
   * have answered again meanwhile. The failure detector is therefore asked once more.
   */
  private boolean hasLeaderStopped(PeerDown report) {
    return watched.equals(Optional.of(new Watched(report.peer(), report.uid())))
        && !context.failureDetector().uid(report.peer()).equals(OptionalLong.of(report.uid()));
  }

  @Override
  public void onRoleEnd() {
    context.failureDetector().unwatchAll();
  }
}
