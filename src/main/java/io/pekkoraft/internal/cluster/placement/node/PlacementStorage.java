package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What a data directory keeps beside its journal. Each method blocks, and throws an {@code
 * UncheckedIOException} if the disk fails.
 */
public interface PlacementStorage {
  /**
   * The placement as the node last knew it.
   *
   * @param removed the peers that no longer belong on this data directory, but whose data may still
   *     exist. Each name consists of the group and the directory's number, such as {@code
   *     events-0/3}
   */
  record Saved(PlacementTable table, SortedSet<String> removed) {
    public Saved {
      removed = Collections.unmodifiableSortedSet(new TreeSet<>(removed));
    }
  }

  /** The permanent id of the data directory. */
  String id();

  Optional<Saved> saved();

  /** Replaces the saved placement atomically and durably. */
  void save(Saved next);
}
