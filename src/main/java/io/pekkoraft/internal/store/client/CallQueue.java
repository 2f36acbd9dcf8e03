package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.store.Workload;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * The calls of one {@link Workload} to one group, and the window that bounds those in flight. Small
 * writes leave together in a list; any other request is a list of its own.
 */
final class CallQueue {
  // A list of writes, and its errors, fit one frame.
  static final int MAX_LIST_CALLS = 256;
  static final int MAX_LIST_BYTES = 128 << 10;

  /** A list ends at its latest deadline, so a call may time out this much too late. */
  static final Duration TOLERANCE = Duration.ofMillis(100);

  // The window of a node for each workload. The groups share it.
  private static final int NODE_LISTS = 1024;
  private static final int NODE_BYTES = 16 << 20;

  /** Small writes queue behind these bytes on the connection. A larger write travels alone. */
  private static final int NODE_LARGE_WRITE_BYTES = 2 << 20;

  private final String group;
  private final int maxListCalls;
  private final int maxLists;
  private final int maxBytes;
  private final Deque<StoreRequest<?>> waiting = new ArrayDeque<>();
  private int listsInFlight;
  private long bytesInFlight;

  /** After a failure, so that an overloaded leader does not get the same requests at once. */
  private boolean isPaused;

  CallQueue(Workload workload, String group, int groups) {
    this.group = group;
    this.maxListCalls = workload == Workload.WRITE ? MAX_LIST_CALLS : 1;
    this.maxLists = Math.max(1, NODE_LISTS / groups);
    this.maxBytes =
        (workload == Workload.LARGE_WRITE ? NODE_LARGE_WRITE_BYTES : NODE_BYTES) / groups;
  }

  void add(StoreRequest<?> call) {
    waiting.add(call);
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** The calls of the next list; none while the window is full. */
  List<StoreRequest<?>> takeList(long now) {
    if (waiting.isEmpty() || isPaused || listsInFlight >= maxLists || bytesInFlight >= maxBytes) {
      return List.of();
    }
    // The first call always fits, or one that exceeds the window could never leave.
    var list = new ArrayList<StoreRequest<?>>();
    var bytes = 0L;
    while (!waiting.isEmpty() && (list.isEmpty() || fits(waiting.getFirst(), list, bytes))) {
      var call = waiting.remove();
      if (!call.failIfExpired(group, now)) {
        list.add(call);
        bytes += call.bytes;
      }
    }
    listsInFlight += countsAsInFlight(list) ? 1 : 0;
    bytesInFlight += bytes;
    return list;
  }

  private boolean fits(StoreRequest<?> next, List<StoreRequest<?>> list, long bytes) {
    return list.size() < maxListCalls
        && bytes + next.bytes <= MAX_LIST_BYTES
        && Math.abs(next.deadlineNanos - list.get(0).deadlineNanos) <= TOLERANCE.toNanos() / 2;
  }

  /** A watch waits at the writer for events, so idle readers would fill the window. */
  private static boolean countsAsInFlight(List<StoreRequest<?>> list) {
    return !list.isEmpty() && !list.get(0).request.waits();
  }

  /**
   * @param unserved those of the list that are to be sent again, before all others
   */
  void ended(List<StoreRequest<?>> list, List<StoreRequest<?>> unserved) {
    listsInFlight -= countsAsInFlight(list) ? 1 : 0;
    list.forEach(call -> bytesInFlight -= call.bytes);
    for (var i = unserved.size() - 1; i >= 0; i--) {
      waiting.addFirst(unserved.get(i));
    }
    isPaused |= !unserved.isEmpty();
  }

  void drain(Consumer<StoreRequest<?>> action) {
    while (!waiting.isEmpty()) {
      action.accept(waiting.remove());
    }
  }

  void resume() {
    isPaused = false;
  }

  void failExpired(long now) {
    waiting.removeIf(call -> call.failIfExpired(group, now));
  }
}
