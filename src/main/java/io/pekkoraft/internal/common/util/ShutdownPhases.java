package io.pekkoraft.internal.common.util;

import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The phases of Pekko's coordinated shutdown in which a node's peers withdraw from their groups.
 */
public record ShutdownPhases(String transferLeadership, String announceLeaving) {

  /**
   * Peers withdraw first, unless they serve the replicated journal: sharded entities and singletons
   * may persist until the phase {@code cluster-exiting} ends.
   */
  public static ShutdownPhases of(ActorSystem<?> system) {
    return system.settings().config().hasPath("pekko-raft.persistence")
        ? new ShutdownPhases(
            CoordinatedShutdown.PhaseClusterExitingDone(),
            CoordinatedShutdown.PhaseClusterShutdown())
        : new ShutdownPhases(
            CoordinatedShutdown.PhaseBeforeServiceUnbind(),
            CoordinatedShutdown.PhaseServiceUnbind());
  }
}
