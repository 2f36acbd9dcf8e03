package io.pekkoraft.internal.core.common.pekko;

import java.util.Optional;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.slf4j.LoggerFactory;
import scala.reflect.ClassTag;

/**
 * The periodic tasks of Pekko Cluster for which a failover waits. Shorter intervals would also
 * apply to a stable cluster, so the library triggers further runs only when they have work to do.
 * It sends the private message that Pekko's own timer sends. The message is looked up by its name,
 * because Pekko Cluster is an optional dependency.
 */
public enum ClusterTask {
  /** Sends this node's state to one other member, which Pekko chooses. */
  GOSSIP("GossipTick", "gossip-interval"),

  /** Marks members as unreachable or reachable, according to the failure detector. */
  UPDATE_REACHABILITY("ReapUnreachableTick", "unreachable-nodes-reaper-interval"),

  /** Admits and removes members on the cluster's leader, and shuts down a downed node. */
  LEADER_ACTIONS("LeaderActionsTick", "leader-actions-interval");

  private static final String MESSAGES = "org.apache.pekko.cluster.InternalClusterAction$";
  private static final String DAEMON = "/system/cluster/core/daemon";

  private final String message;
  private final String setting;

  ClusterTask(String message, String setting) {
    this.message = message;
    this.setting = setting;
  }

  /**
   * Returns a thread-safe action that makes Pekko run this task once. If this version of Pekko
   * lacks the message, it logs a warning and returns empty.
   */
  public Optional<Runnable> triggerIn(ExtendedActorSystem system) {
    var tick = system.dynamicAccess().getObjectFor(MESSAGES + message, ClassTag.AnyRef());
    if (tick.isFailure()) {
      LoggerFactory.getLogger(ClusterTask.class)
          .warn(
              "Pekko Raft can't trigger a periodic task of this version of Pekko Cluster, so a"
                  + " failover takes seconds longer. Set pekko.cluster.{} = 100ms.",
              setting);
      return Optional.empty();
    }
    var daemon = system.actorSelection(DAEMON);
    return Optional.of(() -> daemon.tell(tick.get(), ActorRef.noSender()));
  }
}
