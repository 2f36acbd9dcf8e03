package io.pekkoraft.internal.store;

import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;

/**
 * The kinds of requests that do not wait for each other. Each has its own window to a leader, its
 * own limits in the writer, and its own reader threads.
 */
public enum Workload {
  /** What the command of a running entity waits for. */
  WRITE,
  /** A write that takes too long to encode at once on a thread that also runs peers. */
  LARGE_WRITE,
  RECOVERY,
  QUERY,
  DELETION,
  /** Rows by their keys. Like a scan, it may wait for a large change of its view. */
  VIEW_LOOKUP,
  VIEW_SCAN;

  private static final int MAX_SMALL_BYTES = 256 << 10;
  private static final int MAX_SMALL_EVENTS = 256;

  public static Workload ofWrite(long bytes, int events) {
    return bytes > MAX_SMALL_BYTES || events > MAX_SMALL_EVENTS ? LARGE_WRITE : WRITE;
  }

  /** The threads that read the store. Each workload but the small writes gets half of the cores. */
  public int readerThreads(int cores) {
    return Math.min(16, this == WRITE ? 2 * cores : Math.max(2, cores / 2));
  }

  /** Creates a value for each workload. */
  public static <T> Map<Workload, T> each(Function<Workload, T> create) {
    var all = new EnumMap<Workload, T>(Workload.class);
    for (var workload : values()) {
      all.put(workload, create.apply(workload));
    }
    return all;
  }
}
