package io.pekkoraft.internal.core.common.util;

/**
 * Assigns persistence ids to slices, like Pekko's {@code Persistence.sliceForPersistenceId}, and
 * slices to event groups. Both functions are part of the format on disk.
 */
public final class Slices {
  /** The number of slices, which is also the maximum number of event groups. */
  public static final int COUNT = 1024;

  private Slices() {}

  /** The slice of a qualified persistence id, from 0 to 1023; the same in each namespace. */
  public static int sliceOf(String persistenceId) {
    return Math.abs(Namespace.local(persistenceId).hashCode() % COUNT);
  }

  /**
   * The number of the group of a persistence id, from 0. Each group has a contiguous block of
   * slices, so that a query for a range of slices reads few groups.
   */
  public static int groupOf(String persistenceId, int groups) {
    return groupOfSlice(sliceOf(persistenceId), groups);
  }

  public static int groupOfSlice(int slice, int groups) {
    return slice * groups / COUNT;
  }

  /** The lowest slice of a group; {@link #COUNT} if {@code group} equals {@code groups}. */
  public static int firstSliceOf(int group, int groups) {
    return (group * COUNT + groups - 1) / groups;
  }
}
