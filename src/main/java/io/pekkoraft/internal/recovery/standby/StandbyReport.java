package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.internal.recovery.archive.ArchivedState;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedSet;

/**
 * What a node of a standby tells the operator's commands.
 *
 * @param directory the id of its data directory
 * @param groups the numbers of the event groups that it is to have
 * @param data the state that it could be promoted with even if the archive were lost
 * @param offsetBound the former cluster has assigned no higher offset in these groups, as long as
 *     this report is recent
 * @param isFrozen whether it has seen that a promotion is under way, and keeps {@code data} as it
 *     is
 * @param time by the node's wall clock
 */
record StandbyReport(
    StandbyCoordination.Node node,
    String directory,
    State state,
    SortedSet<Integer> groups,
    Optional<ArchivedState> data,
    long offsetBound,
    boolean isFrozen,
    Optional<String> problem,
    Instant time) {

  /** A node that has not reported for this long counts as lost. */
  static final Duration SILENCE = Duration.ofMinutes(1);

  enum State {
    /** For the archive's first base backup, or for the other nodes. */
    WAITING,
    /** A base backup, and the segments after it. */
    LOADING,
    FOLLOWING,
    /** It can't go on, because of its problem. */
    STALLED,
    PROMOTED
  }

  StandbyReport withOffsetBound(long bound) {
    return new StandbyReport(node, directory, state, groups, data, bound, isFrozen, problem, time);
  }

  boolean isRecent(Instant now) {
    return time.plus(SILENCE).isAfter(now);
  }

  /** Whether this differs in more than the usual progress. */
  boolean isNewsAfter(StandbyReport before) {
    return state != before.state
        || isFrozen != before.isFrozen
        || data.isPresent() != before.data.isPresent()
        || !problem.equals(before.problem);
  }
}
