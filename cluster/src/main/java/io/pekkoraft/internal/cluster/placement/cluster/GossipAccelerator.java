package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.core.common.pekko.GossipTrigger;
import io.pekkoraft.internal.core.common.pekko.PortableActors;
import io.pekkoraft.internal.core.common.pekko.PortableReceive;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import java.time.Duration;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.MemberStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes Pekko Cluster gossip ten times a second while its membership changes.
 *
 * <p>Pekko removes a failed member, and admits a new one, only when all members have seen the
 * change. With its default of one gossip message a second, that adds seconds to each failover. A
 * shorter {@code gossip-interval} would also apply while the cluster is stable, and would increase
 * the load on idle nodes. This actor therefore triggers additional gossip from the first event of a
 * change, until all members are up and reachable and have seen that state.
 */
public final class GossipAccelerator extends AbstractActorWithTimers {
  private static final Logger LOG = LoggerFactory.getLogger(GossipAccelerator.class);
  private static final Duration INTERVAL = Duration.ofMillis(100);

  private final Cluster cluster = Cluster.get(getContext().getSystem());
  private final GossipTrigger trigger;

  private record Tick() implements DeadLetterSuppression {}

  private GossipAccelerator(GossipTrigger trigger) {
    this.trigger = trigger;
  }

  /**
   * Starts the actor, or logs a warning if gossip cannot be triggered in this version of Pekko.
   * Call this method once, in an actor system that runs Pekko Cluster.
   */
  public static void start(ActorSystem<?> system) {
    var trigger = GossipTrigger.of(system);
    if (trigger.isEmpty()) {
      LOG.warn(
          "Pekko Raft can't speed up the gossip of this version of Pekko, so a failover takes"
              + " seconds longer. Set pekko.cluster.gossip-interval = 200ms.");
      return;
    }
    var props =
        PortableActors.props(GossipAccelerator.class, () -> new GossipAccelerator(trigger.get()));
    ((ExtendedActorSystem) system.classicSystem())
        .systemActorOf(props.withDispatcher(RaftDispatchers.TIMERS_ID), "raft-gossip-accelerator");
  }

  @Override
  public void preStart() {
    cluster.subscribe(
        getSelf(), ClusterEvent.initialStateAsEvents(), ClusterEvent.ClusterDomainEvent.class);
  }

  @Override
  public Receive createReceive() {
    return PortableReceive.builder()
        .match(Tick.class, tick -> onTick())
        .match(Object.class, event -> onClusterEvent())
        .build();
  }

  /**
   * Starts the extra gossip unless it is already running. The method does not check whether the
   * cluster is stable, because {@code cluster.state()} may not reflect the event yet.
   */
  private void onClusterEvent() {
    if (!getTimers().isTimerActive(Tick.class)) {
      gossip();
    }
  }

  private void onTick() {
    if (!isStable(cluster.state())) {
      gossip();
    }
  }

  private void gossip() {
    if (!cluster.isTerminated()) {
      trigger.gossip();
      getTimers().startSingleTimer(Tick.class, new Tick(), INTERVAL);
    }
  }

  static boolean isStable(ClusterEvent.CurrentClusterState state) {
    return state.unreachable().isEmpty()
        && state
            .members()
            .forall(member ->
                member.status().equals(MemberStatus.up())
                    && state.seenBy().contains(member.address()));
  }
}
