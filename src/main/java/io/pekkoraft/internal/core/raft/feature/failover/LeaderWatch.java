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
 * Makes a follower start an election early when the leader's process has stopped, for example after
 * a crash.
 *
 * <p>In the Raft paper, the followers would wait for a whole election timeout. Here a follower asks
 * its {@code PeerFailureDetector} to watch the leader. When the detector reports that the leader
 * has stopped, the follower waits until its lease promise (its promise to the leader not to vote
 * for a limited time) has expired, and then shortens its timeout through {@link StaggeredElection}.
 * If the leader may only be slow or disconnected, the follower relies on its normal election timer.
 */
public final class LeaderWatch implements PeerFeature {
  private final PeerContext context;
  private final LeasePromise leasePromise;
  private final StaggeredElection election;
  private final Runnable forgetLeader;
  private Optional<Watched> watched = Optional.empty();

  /**
   * The leader that this follower is watching.
   *
   * @param uid a number that identifies the leader's actor if the leader is in this actor system,
   *     and otherwise the leader's node. The number changes with each restart, so a different uid
   *     means that the watched leader has stopped
   */
  private record Watched(PeerId leader, long uid) {}

  /**
   * Creates the watch for a follower.
   *
   * @param forgetLeader makes this peer a follower that has no known leader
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

  /**
   * Starts to watch the leader as soon as the failure detector knows the leader's uid (see {@link
   * Watched}).
   */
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
   * Returns true if {@code report} is about the watched leader, and the failure detector does not
   * currently see that leader running with the reported uid. The detector is asked again for two
   * reasons. Its interface allows it to report a running peer by mistake. And the report may be
   * old, because {@link #onPeerDown} defers it until the lease promise has expired.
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
