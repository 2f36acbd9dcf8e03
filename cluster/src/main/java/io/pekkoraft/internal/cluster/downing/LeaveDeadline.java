package io.pekkoraft.internal.cluster.downing;

import io.pekkoraft.internal.core.common.pekko.ExclusiveActors;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downs a leaving node whose singletons or entities do not stop in time. When the shutdown phase
 * {@code cluster-exiting} times out, Pekko confirms the exit regardless, and other nodes start the
 * actors again at once. A downed node confirms nothing, so the others wait for its lease, and the
 * {@link StopDeadline} applies.
 *
 * <p>Halting at once would also hit a responsive singleton that no node has asked for a handover.
 * Downing stops such a singleton, so the rest of the shutdown can run.
 */
@NullMarked
final class LeaveDeadline {
  private static final Logger LOG = LoggerFactory.getLogger(DowningExtension.class);
  private static final String PHASE = CoordinatedShutdown.PhaseClusterExiting();
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Set<MemberStatus> STAYING =
      Set.of(MemberStatus.joining(), MemberStatus.weaklyUp(), MemberStatus.up());

  private LeaveDeadline() {}

  static void enforce(ActorSystem system) {
    // The downing must take effect before the phase times out.
    var timeout = Duration.ofNanos(CoordinatedShutdown.get(system).timeout(PHASE).toNanos());
    enforce(system, timeout.minus(timeout.dividedBy(10)));
  }

  static void enforce(ActorSystem system, Duration limit) {
    CoordinatedShutdown.get(system)
        .addTask(PHASE, "pekko-raft-await-handover", () -> awaitHandover(system, limit));
  }

  /** Completes when no actor can run twice, which downing the node after {@code limit} ensures. */
  static CompletionStage<Done> awaitHandover(ActorSystem system, Duration limit) {
    var done = new CompletableFuture<Done>();
    Runnable check =
        () -> {
          if (actorAtRisk(system).isEmpty()) {
            done.complete(Done.done());
          }
        };
    Runnable giveUp = () -> actorAtRisk(system).ifPresent(actor -> downSelf(system, actor));
    var timers = system.dispatchers().lookup(RaftDispatchers.TIMERS_ID);
    var polling =
        system.scheduler().scheduleWithFixedDelay(Duration.ZERO, POLL_INTERVAL, check, timers);
    var deadline = system.scheduler().scheduleOnce(limit, giveUp, timers);
    return done.whenComplete((_, _) -> {
      polling.cancel();
      deadline.cancel();
    });
  }

  /** Returns a running actor that another member could start if this node confirmed its exit. */
  private static Optional<ActorPath> actorAtRisk(ActorSystem system) {
    var cluster = Cluster.get(system);
    var self = cluster.selfMember();
    var hasSuccessor =
        cluster
            .state()
            .members()
            .exists(member -> !member.equals(self) && STAYING.contains(member.status()));
    return hasSuccessor && !cluster.isTerminated() && !self.status().equals(MemberStatus.down())
        ? ExclusiveActors.anyRunning(system)
        : Optional.empty();
  }

  private static void downSelf(ActorSystem system, ActorPath actor) {
    LOG.warn(
        "This node downs itself, because the actor {} has not stopped during the shutdown, and"
            + " must not run on two nodes. If the actor needs more time, raise"
            + " pekko.coordinated-shutdown.phases.{}.timeout.",
        actor.toStringWithoutAddress(),
        PHASE);
    var cluster = Cluster.get(system);
    cluster.down(cluster.selfAddress());
  }
}
