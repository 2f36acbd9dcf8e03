package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.admin.LogPosition;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What a loss-of-quorum recovery would do.
 *
 * @param id changes when the lost data directories, the groups or the chosen replicas change
 * @param lostNodes the nodes whose data directories are given up
 * @param groups the groups that can never elect a leader again; all others stay as they are
 */
public record RecoveryPlan(String id, List<String> lostNodes, List<Group> groups) {
  public RecoveryPlan {
    lostNodes = List.copyOf(lostNodes);
    groups = List.copyOf(groups);
  }

  /**
   * A group that continues from one replica. Writes that this replica lacks are lost.
   *
   * @param name the name of the group
   * @param node the node of the replica from which it continues
   * @param last the end of that replica's log; empty if no replica is left, so that the group
   *     starts empty. The replica lacks all writes of higher terms, even those with lower indexes
   * @param lastWrite the timestamp of the last event or durable state that the replica knows to be
   *     committed; empty if none is near the end of its log. Unless it is damaged, the replica has
   *     every write that was acknowledged before this time
   * @param damaged whether the replica itself has lost data
   */
  public record Group(
      String name,
      String node,
      Optional<LogPosition> last,
      Optional<Instant> lastWrite,
      boolean damaged) {}
}
