package io.pekkoraft.internal.core.raft.serialization;

import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.serialization.Serializer;
import org.jspecify.annotations.Nullable;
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

  private volatile @Nullable Consumer<RoundTripException> listener;

  /** Compares every value from now on, and reports each change instead of logging it. */
  void reportAllTo(Consumer<RoundTripException> listener) {
    this.listener = listener;
  }

  void sample(Serializer serializer, Object written, Supplier<Object> readBack) {
    var listener = this.listener;
    if (listener != null) {
      change(serializer, written, readBack).ifPresent(listener);
      return;
    }
    var count = counts.computeIfAbsent(written.getClass(), type -> new AtomicLong());
    if (Long.bitCount(count.incrementAndGet()) != 1) {
      return;
    }
    var change = change(serializer, written, readBack);
    if (change.isPresent() && count.getAndSet(Long.MIN_VALUE) > 0) {
      LOG.warn("Handlers and other nodes get a changed value. {}", change.get().getMessage());
    }
  }

  private static Optional<RoundTripException> change(
      Serializer serializer, Object written, Supplier<Object> readBack) {
    try {
      RoundTrip.requireSame(serializer, written, readBack.get());
      return Optional.empty();
    } catch (RoundTripException e) {
      return Optional.of(e);
    } catch (Exception | LinkageError | StackOverflowError e) {
      return Optional.empty(); // The receiver reports a value that can't be read.
    }
  }
}
