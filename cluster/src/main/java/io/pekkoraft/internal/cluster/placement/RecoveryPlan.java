package io.pekkoraft.internal.cluster.placement;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.pekkoraft.admin.LogPosition;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Describes what a loss-of-quorum recovery would do, so that an operator can review it first. Such
 * a recovery normally continues each group that has permanently lost its quorum from one surviving
 * replica.
 *
 * <p>The command {@code recover --data}, which works on the files of a stopped node, also uses this
 * record, to list the affected peers. Its plans have an empty id, list no lost nodes and no times
 * of last writes, and name peers instead of nodes.
 *
 * @param id identifies the plan. The operator passes the id to {@link RecoveryOperations#recover}
 *     to carry the plan out. The id changes when the lost data directories, the affected groups or
 *     the chosen replicas change
 * @param lostNodes the nodes that have lost a data directory (in which a node stores its replicas).
 *     The lost directories must never be used again after the recovery
 * @param groups the groups that can never elect a leader again, and that the recovery continues.
 *     All other groups stay unchanged
 * @param discardedOn the nodes with replicas of the application's data that the recovery does not
 *     choose, and deletes before the chosen replica has been copied
 */
public record RecoveryPlan(
    String id,
    List<String> lostNodes,
    List<Group> groups,
    @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> discardedOn) {
  public RecoveryPlan {
    lostNodes = List.copyOf(lostNodes);
    groups = List.copyOf(groups);
    discardedOn = List.copyOf(discardedOn);
  }

  /** Returns the names of the plan's groups that belong to the event store. */
  public List<String> eventGroups() {
    return groups.stream()
        .map(Group::name)
        .filter(it -> it.matches(Placement.GROUP_PREFIX + "[0-9]+"))
        .toList();
  }

  /**
   * A group that the recovery continues from one replica. Writes that are missing from this replica
   * are lost.
   *
   * @param name the name of the group
   * @param node the name of the node with the chosen replica
   * @param last the term and index of the last entry in the chosen replica's log, or empty if no
   *     replica is left and the group starts empty. The index alone does not show what is lost: the
   *     chosen replica lacks every entry whose term is higher than this term, whatever the entry's
   *     index
   * @param lastWrite the timestamp of the last event or durable state that the replica knows to be
   *     committed. It is empty if there is no such write near the end of the replica's log, or if
   *     the replica did not respond. Unless the replica is {@code damaged}, it has every write to
   *     this group that was acknowledged before this time
   * @param damaged true if the chosen replica has itself lost data
   */
  public record Group(
      String name,
      String node,
      Optional<LogPosition> last,
      Optional<Instant> lastWrite,
      boolean damaged) {}
}
