package io.pekkoraft.internal.eventstore;

import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Insertion;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.Purge;
import io.pekkoraft.internal.eventstore.EventRequest.Recover;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.EventRequest.Sweep;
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

  public static Workload of(EventRequest<?> request) {
    if (request instanceof Insertion insertion) {
      var isLarge =
          request instanceof Append append && append.events().size() > MAX_SMALL_EVENTS
              || request instanceof EventRequest.Undelete
              || request instanceof EventRequest.ReplaceEvent
              || insertion.payloadBytes() > MAX_SMALL_BYTES;
      return isLarge ? LARGE_WRITE : WRITE;
    } else if (request instanceof EventRequest.ProjectionWrite) {
      return request.payloadBytes() > MAX_SMALL_BYTES ? LARGE_WRITE : WRITE;
    } else if (request instanceof Describe
        || request instanceof LoadSnapshot
        || request instanceof LoadState
        || request instanceof Recover
        || request instanceof Replay) {
      return RECOVERY;
    } else if (request instanceof ProjectionRequests.ReadRows) {
      return VIEW_LOOKUP;
    } else if (request instanceof ProjectionRequests.ScanRows) {
      return VIEW_SCAN;
    } else if (request instanceof DeleteEvents
        || request instanceof DeleteSnapshots
        || request instanceof EventRequest.Prune
        || request instanceof Purge
        || request instanceof EventRequest.Inspect
        || request instanceof EventRequest.ResetNumbers
        || request instanceof Sweep) {
      return DELETION;
    }
    return request instanceof IdRequest ? WRITE : QUERY;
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
