package io.pekkoraft.internal.core.raft.serialization;

import io.pekkoraft.internal.core.common.digest.ReadBackComparison;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.pekko.serialization.Serializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns, once for each class, of a command, query, result or notification that Jackson reads back
 * as a different value. Thread-safe.
 *
 * <p>Unlike a changed snapshot, such a value can't make replicas differ, because the leader too
 * applies the copy in its log. So it is not refused, and only the 1st, 2nd, 4th, 8th value of a
 * class and so on are compared, which costs a busy group nothing.
 */
final class ChangedValueWarning {
  private static final Logger LOG = LoggerFactory.getLogger(ChangedValueWarning.class);

  /** How many values of each class were written; negative after the warning. */
  private final Map<Class<?>, AtomicLong> counts = new ConcurrentHashMap<>();

  void sample(Serializer serializer, Object written, Supplier<Object> readBack) {
    var count = counts.computeIfAbsent(written.getClass(), type -> new AtomicLong());
    if (Long.bitCount(count.incrementAndGet()) != 1) {
      return;
    }
    var difference = difference(serializer, written, readBack);
    if (difference.isPresent() && count.getAndSet(Long.MIN_VALUE) > 0) {
      LOG.warn(
          "Jackson changes values of {}: {}. Handlers and other nodes get the changed value. Change"
              + " the type or the annotations of that property; see"
              + " docs/guide/state-machines.md#values-that-jackson-changes",
          written.getClass().getName(),
          difference.get());
    }
  }

  private static Optional<String> difference(
      Serializer serializer, Object written, Supplier<Object> readBack) {
    try {
      return ReadBackComparison.difference(serializer, written, readBack.get());
    } catch (Exception | LinkageError | StackOverflowError e) {
      return Optional.empty(); // The receiver reports a value that can't be read.
    }
  }
}
