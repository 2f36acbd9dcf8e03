package io.pekkoraft.internal.core.common.settings;

import java.util.Optional;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The phases of Pekko's coordinated shutdown in which a node's peers withdraw from their groups.
 * All are Pekko's own: a further phase needs a change of one of Pekko's lists, which the
 * application or the order of the class path could undo.
 *
 * @param lastUpload when the application has stopped, and the groups still have their quorums;
 *     empty if there is no such phase
 */
public record ShutdownPhases(
    Optional<String> lastUpload, String transferLeadership, String announceLeaving) {

  /**
   * Peers withdraw first, unless they serve the replicated journal or a cluster. Sharded entities
   * and singletons may persist, send commands and hold leases until the phase {@code
   * cluster-exiting} ends.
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
