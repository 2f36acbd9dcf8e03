package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.store.Workload;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Queues the requests of one {@link Workload} (a class of requests, such as small writes or
 * queries) that this node sends to one event group, and limits how many of them are in flight. An
 * event group is a Raft group that stores a share of the event store's entities. A {@link
 * WriterClient} has one queue for each workload.
 *
 * <p>Requests are sent in <em>lists</em>. Several small writes can share a list, whereas any other
 * request forms a list of its own. The <em>window</em> is the limit on the lists and bytes in
 * flight. While the window is full, further requests wait in this queue.
 */
final class CallQueue {
  // Small writes share a list only if the list stays within these limits on the number of requests
  // and payload bytes. With these limits, a list normally fits into one frame of the transport, as
  // does a reply with an error for every request.
  static final int MAX_LIST_CALLS = 256;
  static final int MAX_LIST_BYTES = 128 << 10;

  /**
   * The maximum difference between the deadlines of requests that share a list. A list times out at
   * the latest deadline of its requests, so sharing a list can delay a timeout by this much.
   */
  static final Duration TOLERANCE = Duration.ofMillis(100);

  // The limits on the lists and bytes that a node has in flight for one workload. These limits are
  // divided evenly among the event groups.
  private static final int NODE_LISTS = 1024;
  private static final int NODE_BYTES = 16 << 20;

  /**
   * The limit on the bytes of large writes that a node has in flight, divided evenly among the
   * event groups. The limit is low, because small writes queue behind these bytes on the
   * connection. A write that exceeds its group's share is still sent, but no further large write to
   * that group follows while it is in flight.
   */
  private static final int NODE_LARGE_WRITE_BYTES = 2 << 20;

  private final String group;
  private final int maxListCalls;
  private final int maxLists;
  private final int maxBytes;
  private final Deque<StoreRequest<?>> waiting = new ArrayDeque<>();
  private int listsInFlight;
  private long bytesInFlight;

  /**
   * True if a list has ended with requests that must be sent again, and the retry timer of the
   * {@link WriterClient} has not fired since. The queue starts no new list during this time, so
   * that an overloaded leader does not immediately receive the same requests again.
   */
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

  /**
   * Removes and returns the requests for the next list, and counts them as in flight. Expired
   * requests are failed instead of being returned. The result is empty if no request is waiting, if
   * the queue is paused, or if the window is full.
   */
  List<StoreRequest<?>> takeList(long now) {
    if (waiting.isEmpty() || isPaused || listsInFlight >= maxLists || bytesInFlight >= maxBytes) {
      return List.of();
    }
    // Always accept the first request, because a request that exceeds the size limits could
    // otherwise never be sent.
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

  /**
   * Returns true if the list counts toward the limit on lists in flight. A long poll, such as a
   * watch for new events, does not count. A long poll waits on the leader's node until there is
   * something to report or a time limit has passed, so idle readers would otherwise fill the
   * window.
   */
  private static boolean countsAsInFlight(List<StoreRequest<?>> list) {
    return !list.isEmpty() && !list.get(0).request.waits();
  }

  /**
   * Records that a list is no longer in flight. If any of its requests must be retried, the queue
   * pauses until {@link #resume} is called.
   *
   * @param unserved the requests of the list that must be sent again. They are put at the front of
   *     the queue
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
