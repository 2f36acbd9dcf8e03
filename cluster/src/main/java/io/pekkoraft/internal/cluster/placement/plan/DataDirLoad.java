package io.pekkoraft.internal.cluster.placement.plan;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The mutable bookkeeping of {@link MovePlanner} for one data directory, that is, for the storage
 * of one node. It records which replicas of the planner's groups the directory will have once the
 * moves in progress and the newly planned moves have completed. The planner compares these loads to
 * choose the source and the target of the next move.
 */
final class DataDirLoad {
  final int number;
  final DataDir dataDir;
  final boolean isPresent;
  final SortedSet<String> groups = new TreeSet<>();

  /**
   * The number of replicas that this data directory will have after the planned moves, counting
   * only the groups for which the planner is responsible. A replica of the placement group ({@link
   * PlacementTable#GROUP}, the Raft group that records where all replicas are) is not counted,
   * because it needs hardly any resources.
   */
  int replicas;

  /**
   * The number of moves from or to this data directory that are in progress or planned. {@link
   * MovePlanner#withLeaders} subtracts some moves of groups that have no leader.
   */
  int moves;

  DataDirLoad(int number, DataDir dataDir, boolean isPresent) {
    this.number = number;
    this.dataDir = dataDir;
    this.isPresent = isPresent;
  }

  boolean canReceive() {
    return isPresent && dataDir.state() == DataDirState.UP;
  }

  /**
   * Compares this data directory with {@code other} by the number of replicas relative to
   * {@linkplain DataDir#capacity capacity}, which is the directory's weight in the distribution of
   * replicas. Returns a positive number if this directory is fuller.
   */
  int compareLoad(DataDirLoad other) {
    return Long.compare(
        (long) replicas * other.dataDir.capacity(), (long) other.replicas * dataDir.capacity());
  }

  /**
   * Returns true if this data directory is fuller now, relative to its capacity, than {@code other}
   * would be with one more replica.
   */
  boolean exceedsLoadAfterAdding(DataDirLoad other) {
    return (long) replicas * other.dataDir.capacity() > (other.replicas + 1L) * dataDir.capacity();
  }

  /**
   * Returns how many of the given data directories, not counting this directory, are in the same
   * zone as this directory. Returns 0 if this directory has no zone.
   */
  int countInZone(Collection<DataDirLoad> others) {
    var count = 0;
    for (var other : others) {
      if (other != this
          && !dataDir.zone().isEmpty()
          && other.dataDir.zone().equals(dataDir.zone())) {
        count++;
      }
    }
    return count;
  }
}
