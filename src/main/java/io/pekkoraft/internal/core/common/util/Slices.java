package io.pekkoraft.internal.core.common.util;

/**
 * Assigns persistence ids to slices, like Pekko's {@code Persistence.sliceForPersistenceId}, and
 * slices to event groups, the Raft groups that each store a share of the event store's entities.
 * Both mappings are part of the format on disk.
 */
public final class Slices {
  /** The number of slices, which is also the maximum number of event groups. */
  public static final int COUNT = 1024;

  private Slices() {}

  /**
   * Returns the slice of a qualified persistence id (see {@link Namespace}), from 0 to 1023. The
   * namespace does not affect the slice.
   */
  public static int sliceOf(String persistenceId) {
    return Math.abs(Namespace.local(persistenceId).hashCode() % COUNT);
  }

  /**
   * Returns the number of the event group that stores a persistence id, from 0 to {@code groups -
   * 1}. Each group owns a contiguous block of slices, so that a query for a range of slices reads
   * few groups.
   */
  public static int groupOf(String persistenceId, int groups) {
    return groupOfSlice(sliceOf(persistenceId), groups);
  }

  public static int groupOfSlice(int slice, int groups) {
    return slice * groups / COUNT;
  }

  /**
   * Returns the lowest slice of the group with the number {@code group}, or {@link #COUNT} if
   * {@code group} equals {@code groups}.
   */
  public static int firstSliceOf(int group, int groups) {
    return (group * COUNT + groups - 1) / groups;
  }
}
