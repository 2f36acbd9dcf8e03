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
 * Logs a warning if a command, query, result or notification (a value that a command publishes to
 * subscribers) that is serialized with Jackson is deserialized as a different value, for example
 * because a field is not serialized. The warning is logged once for each class. Thread-safe.
 *
 * <p>The warning is the only check for the application's own bindings, and for timers that release
 * 0.4.0 accepted. Only the 1st, 2nd, 4th, 8th and so on value of each class is compared with its
 * copy, so the cost for a busy group is negligible.
 */
final class ChangedValueWarning {
  private static final Logger LOG = LoggerFactory.getLogger(ChangedValueWarning.class);

  /**
   * The number of serialized values of each class. The count is set to a negative number once the
   * warning for the class has been logged.
   */
  private final Map<Class<?>, AtomicLong> counts = new ConcurrentHashMap<>();

  private volatile @Nullable Consumer<RoundTripException> listener;

  /**
   * From now on, compares every value with its deserialized copy instead of only a sample, and
   * passes each difference to {@code listener} instead of logging it.
   */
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
      LOG.warn(
          "Serialization changes a command, query, result or published value. {}",
          change.get().getMessage());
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
      // Ignore a value that cannot be checked. If the value cannot be deserialized, its receiver
      // reports that failure.
      return Optional.empty();
    }
  }
}
