package io.pekkoraft.internal.cluster.placement.plan;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/** A data directory with the replicas that it has after the planned moves. */
final class DataDirLoad {
  final int number;
  final DataDir dataDir;
  final boolean isPresent;
  final SortedSet<String> groups = new TreeSet<>();

  /**
   * The number of replicas. The replica of {@link PlacementTable#GROUP} does not count, because it
   * needs hardly any resources.
   */
  int replicas;

  /** The number of moves from or to this data directory that are in progress or planned. */
  int moves;

  DataDirLoad(int number, DataDir dataDir, boolean isPresent) {
    this.number = number;
    this.dataDir = dataDir;
    this.isPresent = isPresent;
  }

  boolean canReceive() {
    return isPresent && dataDir.state() == DataDirState.UP;
  }

  /** Compares how full two data directories are, relative to their capacity. */
  int compareLoad(DataDirLoad other) {
    return Long.compare(
        (long) replicas * other.dataDir.capacity(), (long) other.replicas * dataDir.capacity());
  }

  /**
   * Whether this data directory is fuller now than {@code other} would be with one more replica.
   */
  boolean exceedsLoadAfterAdding(DataDirLoad other) {
    return (long) replicas * other.dataDir.capacity() > (other.replicas + 1L) * dataDir.capacity();
  }

  /**
   * How many of the other data directories are in this directory's zone; 0 if this directory has no
   * zone.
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
