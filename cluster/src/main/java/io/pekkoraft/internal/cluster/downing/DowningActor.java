package io.pekkoraft.internal.cluster.downing;

import io.pekkoraft.internal.cluster.downing.rules.DowningNode;
import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.core.common.pekko.PortableActors;
import io.pekkoraft.internal.core.common.pekko.PortableReceive;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import java.util.function.Supplier;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor of {@link QuorumDowningProvider}. It drives this node's {@link DowningNode}, which
 * decides when cluster members are downed, by passing it timer ticks and incoming lease messages,
 * with which the members renew their right to stay in the cluster. The actor runs for as long as
 * Pekko Cluster runs, on Pekko's internal dispatcher. It is a classic actor, because a downing
 * provider must supply {@code Props}.
 */
public final class DowningActor extends AbstractActorWithTimers {
  private static final Logger LOG = LoggerFactory.getLogger(DowningExtension.class);

  private final DowningExtension downing;
  private final DowningNode node;

  private record Tick() implements DeadLetterSuppression {}

  private record Received(byte[] content) implements DeadLetterSuppression {}

  /**
   * Returns the {@code Props} of the actor.
   *
   * @param cluster supplies access to the cluster's members. The supplier is not called until the
   *     actor is created, because Pekko Cluster requests these {@code Props} while it is still
   *     starting
   */
  public static Props props(Supplier<ClusterMembers> cluster) {
    return PortableActors.props(DowningActor.class, () -> new DowningActor(cluster.get()))
        // Set the dispatcher explicitly, because Pekko would otherwise use the default dispatcher,
        // which the application may block.
        .withDispatcher(RaftDispatchers.TIMERS_ID);
  }

  private DowningActor(ClusterMembers cluster) {
    var system = Adapter.toTyped(getContext().getSystem());
    var self = getSelf();
    var environment =
        new ClusterEnvironment(system, cluster, content -> self.tell(new Received(content), self));
    this.downing = DowningExtension.get(system);
    this.node =
        new DowningNode(
            cluster.self(),
            DowningSettings.of(system.settings().config()),
            environment,
            SystemClock.of(system)::nanoTime);
    getTimers().startTimerWithFixedDelay(Tick.class, new Tick(), DowningSettings.TICK_INTERVAL);
  }

  @Override
  public Receive createReceive() {
    return PortableReceive.builder()
        .match(Tick.class, tick -> run(node::tick))
        .match(
            Received.class,
            received -> run(() -> node.receive(LeaseFormat.read(received.content()))))
        .build();
  }

  /**
   * Runs one step of the {@link DowningNode} and publishes this node's lease and removal permit.
   * Exceptions are logged instead of thrown, because a restart of this actor would lose the time at
   * which the lease expires.
   */
  private void run(Runnable step) {
    try {
      step.run();
      downing.setRemainingLease(node.remainingLease());
      downing.setRemovalPermit(node.removalPermit());
    } catch (RuntimeException e) {
      LOG.error("A step of the downing provider has failed. Report this as a bug.", e);
    }
  }
}
