package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The durable placement state of a data directory (the storage of one node): the directory's id,
 * and the last placement table that the node has adopted. That table records which data directories
 * hold the replicas of each Raft group. With this state, a restarted node can start its replicas
 * before any Raft group is available. {@link PlacementFiles} is the implementation on disk.
 *
 * <p>Each method blocks, and throws an {@code UncheckedIOException} if the disk fails.
 */
public interface PlacementStorage {
  /**
   * The placement state that a node saves.
   *
   * @param table the last placement table that the node has adopted
   * @param removed the peers that no longer belong in this data directory, but whose data may still
   *     exist. Each entry consists of the group name and the directory's number, such as {@code
   *     events-0/3}. The placement table assigns a number to each directory that is added to it, so
   *     a directory that is removed and added again has a new number
   */
  record Saved(PlacementTable table, SortedSet<String> removed) {
    public Saved {
      removed = Collections.unmodifiableSortedSet(new TreeSet<>(removed));
    }
  }

  /** Returns the permanent id of the data directory. */
  String id();

  Optional<Saved> saved();

  /** Replaces the saved placement atomically and durably. */
  void save(Saved next);
}
