package io.pekkoraft.internal.projection.view;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides, for one run, what fails if the function of an index throws. An index that is in use must
 * have every row, so the event fails. An index that is being filled meets rows that were written
 * before it existed, and no reader relies on it yet. So only that index fails, and the events go
 * on. Thread-safe.
 */
final class IndexFailures {
  private static final Logger LOG = LoggerFactory.getLogger(IndexFailures.class);

  private final Consumer<Throwable> listener;

  /** The ids of the indexes that the run declares, and that answer no query. */
  private volatile List<String> unusable = List.of();

  private final Set<String> reported = ConcurrentHashMap.newKeySet();

  /**
   * @param listener gets the first failure of each index
   */
  IndexFailures(Consumer<Throwable> listener) {
    this.listener = listener;
  }

  /** Under this rule every failure of an index function fails the event. */
  static IndexFailures strict() {
    return new IndexFailures(failure -> {});
  }

  /** Takes the lists of ids from a stored state. */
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
          "Index {} has failed, and answers no query until a release corrects it. The events go"
              + " on.",
          index,
          failure);
      listener.accept(failure);
    }
  }
}
