package io.pekkoraft.internal.store.writer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Groups waiting items, such as requests that need a read of the store, so that one asynchronous
 * operation serves many of them. Only a limited number of operations may be in flight at a time.
 * The items that arrive in the meantime share the next operation, so the groups grow with the load
 * and no timer is needed.
 */
final class BatchingStage<T> {
  /**
   * The minimum for a stage's limit on operations in flight. With a limit of two, the next
   * operation can be on its way while the first is being executed.
   */
  static final int MIN_IN_FLIGHT = 2;

  final Deque<T> waiting = new ArrayDeque<>();
  private final int maxInFlight;
  private final List<List<T>> inFlight = new ArrayList<>();

  BatchingStage(int maxInFlight) {
    this.maxInFlight = maxInFlight;
  }

  void start(int maxItems, Consumer<List<T>> operation) {
    while (!waiting.isEmpty() && inFlight.size() < maxInFlight) {
      var items = new ArrayList<T>();
      while (!waiting.isEmpty() && items.size() < maxItems) {
        items.add(waiting.remove());
      }
      inFlight.add(items);
      operation.accept(items);
    }
  }

  /**
   * Marks as finished the operation that was started with this list instance. Returns false if
   * {@link #drain} has removed the items in the meantime. The caller must then discard the result,
   * because another operation may already be serving the same items.
   */
  boolean finish(List<T> items) {
    return inFlight.removeIf(started -> started == items);
  }

  void drain(Consumer<T> action) {
    inFlight.forEach(items -> items.forEach(action));
    inFlight.clear();
    waiting.forEach(action);
    waiting.clear();
  }
}
