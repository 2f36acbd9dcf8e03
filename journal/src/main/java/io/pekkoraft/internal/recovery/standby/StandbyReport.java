package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.internal.recovery.archive.ArchivedState;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedSet;

/**
 * The status that one node of a standby periodically stores in the {@link StandbyCoordination}. A
 * standby continuously restores a cluster's archive (its continuous backup, which consists of base
 * backups and of segments with the later writes). {@link StandbyStatus} shows the reports to the
 * operator. {@link Promotion}, which turns the standby into a new cluster, uses them to choose the
 * data and the nodes with which the new cluster starts.
 *
 * @param directory the id of the node's data directory
 * @param groups the numbers of the event groups (the Raft groups that store the event store's
 *     entities) that are assigned to the node
 * @param data describes the restored data with which the node could be promoted even if the archive
 *     were lost. It is empty if, for example, the node has no complete data
 * @param offsetBound an upper bound for the offsets (positions in the order of all writes) in the
 *     data that the node has restored. It is 0 if, for example, the node has no complete databases.
 *     Offsets are derived from the clock. If the data shows that a group's offsets run ahead of the
 *     clock, the bound also covers the offsets that this group can reach in the archived cluster
 *     until {@link #SILENCE} after {@code time}. A promotion reads the reported bounds, and makes
 *     the new cluster assign only higher offsets
 * @param isFrozen true if the node has seen that a promotion is in progress, and therefore normally
 *     keeps {@code data} unchanged until the promotion has chosen the new cluster's data
 * @param time the time of the report, according to the node's wall clock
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

  /**
   * The age at which a report is out of date. The status then shows the node as silent, unless the
   * node is already promoted, and a promotion does not rely on the node's data.
   */
  static final Duration SILENCE = Duration.ofMinutes(1);

  enum State {
    /**
     * The node has not started to load data, for example because it is waiting for the archive's
     * first base backup or for the other nodes to start.
     */
    WAITING,
    /** The node is loading a base backup and the archive segments that follow it. */
    LOADING,
    FOLLOWING,
    /** The node cannot continue, for the reason given in the report's {@code problem}. */
    STALLED,
    PROMOTED
  }

  StandbyReport withOffsetBound(long bound) {
    return new StandbyReport(node, directory, state, groups, data, bound, isFrozen, problem, time);
  }

  boolean isRecent(Instant now) {
    return time.plus(SILENCE).isAfter(now);
  }

  /**
   * Returns true if this report differs from {@code before} in more than routine progress, so that
   * it should be reported immediately.
   */
  boolean isNewsAfter(StandbyReport before) {
    return state != before.state
        || isFrozen != before.isFrozen
        || data.isPresent() != before.data.isPresent()
        || !problem.equals(before.problem);
  }
}
