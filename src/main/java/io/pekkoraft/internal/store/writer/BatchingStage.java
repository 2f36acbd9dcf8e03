package io.pekkoraft.internal.store.writer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Items that are served together, by few operations at a time. The items that arrive while these
 * are under way share the next operation, so batches grow with the load and need no timer.
 */
final class BatchingStage<T> {
  /** One operation is served while the next is on its way. */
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
   * Ends the operation that got this very list. Returns false if the items were drained meanwhile:
   * the result must then be dropped, because they may already be served again.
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
