package io.pekkoraft.internal.recovery.standby;

/**
 * Decides when a {@link Standby} node stops trying to finish a load at the end of the archive. That
 * end moves, so a node that applies segments more slowly than they arrive would never reach it, and
 * would never have data that can be promoted.
 *
 * <p>As for a new Raft server (thesis §4.2.1), the work is divided into rounds. A round applies the
 * segments that existed when it began. Another round follows only if the round has at least halved
 * the backlog, so all rounds together apply at most twice as many segments as the first round.
 */
final class CatchUpRounds {
  private long lastOfRound = Long.MIN_VALUE;
  private long backlogOfRound = Long.MAX_VALUE;

  /**
   * Records the node's progress, and returns true if a round has just ended without halving the
   * backlog.
   *
   * @param applied the number of the last segment that the node has applied
   * @param newest the number of the newest segment in the archive
   */
  boolean hasStoppedGaining(long applied, long newest) {
    if (applied < lastOfRound) {
      return false;
    }
    var backlog = newest - applied;
    var hasHalved = backlog <= backlogOfRound / 2;
    lastOfRound = newest;
    backlogOfRound = backlog;
    return !hasHalved;
  }
}
