package io.pekkoraft.internal.projection.view;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what fails when the application's function that computes a row's values for an index
 * throws an exception. The index belongs to a view (the tables that a projection fills). Each run
 * of a projection instance (from a start until the next restart) has its own {@code IndexFailures}.
 *
 * <p>An index is <em>in use</em> if it answers queries. Such an index must contain every row, so
 * the exception fails the processing of the event. A new index is not in use until all existing
 * rows have been added to it, and its function may fail on one of these rows. No reader relies on
 * that index yet, so only the index is marked as failed, and the processing of events continues.
 * This class is thread-safe.
 */
final class IndexFailures {
  private static final Logger LOG = LoggerFactory.getLogger(IndexFailures.class);

  private final Consumer<Throwable> listener;

  /**
   * The ids of the indexes that the run declares, but that are not in use, because they do not
   * contain all rows yet or have failed.
   */
  private volatile List<String> unusable = List.of();

  private final Set<String> reported = ConcurrentHashMap.newKeySet();

  /**
   * Creates an object that treats all indexes as being in use until {@link #update} is called.
   *
   * @param listener receives the first failure of each index that is not in use
   */
  IndexFailures(Consumer<Throwable> listener) {
    this.listener = listener;
  }

  /**
   * Returns an object without a listener. Unless {@link #update} is called, every failure of an
   * index function fails the event.
   */
  static IndexFailures strict() {
    return new IndexFailures(failure -> {});
  }

  /**
   * Updates which indexes are not in use, from the ids that the run declares and the ids that are
   * usable according to the stored state.
   */
  void update(List<String> declared, List<String> usable) {
    unusable = declared.stream().filter(id -> !usable.contains(id)).toList();
  }

  boolean mayFail(String index) {
    return unusable.contains(index);
  }

  boolean anyMayFail() {
    return !unusable.isEmpty();
  }

  void report(String index, Throwable failure) {
    if (mayFail(index) && reported.add(index)) {
      LOG.warn(
          "Index {} has failed, and can't be queried until a new release of the application"
              + " corrects it. The projection continues to process events.",
          index,
          failure);
      listener.accept(failure);
    }
  }
}
