package io.pekkoraft.internal.store;

import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;

/**
 * The classes of requests to the event store that are isolated from each other, so that, for
 * example, a burst of entity recoveries or queries does not delay small writes. Each workload has
 * its own limit for the requests in flight to a leader, its own queue limits on the leader's node,
 * and its own reader threads.
 */
public enum Workload {
  /** Small writes, for which the command of a running entity typically waits. */
  WRITE,
  /**
   * Writes that are so large that encoding them in one step would take too long on a thread that
   * also runs Raft peers. Requests that replace an event or restore a deleted entity also belong to
   * this workload, whatever their size.
   */
  LARGE_WRITE,
  RECOVERY,
  QUERY,
  DELETION,
  /**
   * Reads of the rows of a view (a projection's read model in the event store) by their keys. Like
   * a scan of the view, such a read may have to wait while a change that was too large for one Raft
   * command is applied to the view in several steps.
   */
  VIEW_LOOKUP,
  VIEW_SCAN,

  /**
   * The requests of readers that wait for a view. They are apart from {@link #QUERY}, so that they
   * do not delay the events for which they wait.
   */
  VIEW_WAIT;

  private static final int MAX_SMALL_BYTES = 256 << 10;
  private static final int MAX_SMALL_EVENTS = 256;

  public static Workload ofWrite(long bytes, int events) {
    return bytes > MAX_SMALL_BYTES || events > MAX_SMALL_EVENTS ? LARGE_WRITE : WRITE;
  }

  /**
   * Returns the number of threads that read the store for this workload. Small writes have two
   * threads per core. Every other workload has one thread per two cores, but at least 2. No
   * workload has more than 16 threads.
   */
  public int readerThreads(int cores) {
    return Math.min(16, this == WRITE ? 2 * cores : Math.max(2, cores / 2));
  }

  /** Returns a map that has one value for each workload, created by {@code create}. */
  public static <T> Map<Workload, T> each(Function<Workload, T> create) {
    var all = new EnumMap<Workload, T>(Workload.class);
    for (var workload : values()) {
      all.put(workload, create.apply(workload));
    }
    return all;
  }
}
