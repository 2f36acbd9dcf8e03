package io.pekkoraft.internal.core.common.settings;

import java.util.Optional;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The phases of Pekko's coordinated shutdown in which a node's peers withdraw from their groups:
 * they first transfer leadership, and the node then tells the other nodes that it is shutting down.
 *
 * <p>Only Pekko's predefined phases are used. Adding a phase would require changing one of Pekko's
 * configuration lists, and the application or the order of the class path could undo that change.
 *
 * @param lastUpload the phase in which the nodes wait for the upload of their recent writes to the
 *     archive (the cluster's continuous backup). They wait only if all running nodes with replicas
 *     are shutting down, and only for a limited time. In this phase, the application has stopped,
 *     but the node's peers have not withdrawn yet. The value is empty if the peers withdraw at the
 *     start of the shutdown
 */
public record ShutdownPhases(
    Optional<String> lastUpload, String transferLeadership, String announceLeaving) {

  /**
   * Returns the phases for an actor system. By default, the peers withdraw at the start of the
   * shutdown. If the application includes the library's configuration for the replicated journal or
   * for Pekko Cluster, they withdraw near the end instead, because sharded entities and singletons
   * may persist data, send commands and hold Pekko Coordination leases until the phase {@code
   * cluster-exiting} has completed.
   */
  public static ShutdownPhases of(ActorSystem<?> system) {
    var config = system.settings().config();
    return config.hasPath("pekko-raft.persistence") || IncludedConfigs.hasCluster(config)
        ? new ShutdownPhases(
            Optional.of(CoordinatedShutdown.PhaseClusterExitingDone()),
            CoordinatedShutdown.PhaseClusterShutdown(),
            CoordinatedShutdown.PhaseBeforeActorSystemTerminate())
        : new ShutdownPhases(
            Optional.empty(),
            CoordinatedShutdown.PhaseBeforeServiceUnbind(),
            CoordinatedShutdown.PhaseServiceUnbind());
  }
}
