package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.SystemClock;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The views that this node holds open for readers on other nodes. A reader may die at any time, and
 * an open view keeps disk space and delays erasures, so each view has a lease. Thread-safe.
 *
 * @param <V> a {@link PinnedView}, or what has one
 */
public final class HeldViews<V> {
  private final Duration lease;
  private final Consumer<V> close;
  private final LongSupplier nanoTime;
  private final BiConsumer<Long, Runnable> timer;
  private final Map<Long, Held<V>> views = new ConcurrentHashMap<>();

  private record Held<V>(V view, long expiryNanos) {}

  /**
   * @param blocking closes the views that expire
   */
  public HeldViews(Duration lease, Consumer<V> close, SystemClock clock, Executor blocking) {
    this(
        lease,
        close,
        clock::nanoTime,
        (nanos, task) ->
            clock
                .orTimeout(new CompletableFuture<>(), Duration.ofNanos(nanos).plusMillis(1))
                .whenCompleteAsync((never, timeout) -> task.run(), blocking));
  }

  HeldViews(
      Duration lease, Consumer<V> close, LongSupplier nanoTime, BiConsumer<Long, Runnable> timer) {
    this.lease = lease;
    this.close = close;
    this.nanoTime = nanoTime;
    this.timer = timer;
  }

  /** Returns the id of the view. It is random, so that an id from before a restart is unknown. */
  public long hold(V view) {
    var id = ThreadLocalRandom.current().nextLong();
    views.put(id, leased(view));
    timer.accept(lease.toNanos(), () -> releaseIfExpired(id));
    return id;
  }

  private Held<V> leased(V view) {
    return new Held<>(view, nanoTime.getAsLong() + lease.toNanos());
  }

  /**
   * Returns a view, and renews its lease.
   *
   * @throws IllegalStateException if this node no longer holds it
   */
  public V use(long id) {
    var held = views.computeIfPresent(id, (key, old) -> leased(old.view()));
    if (held == null) {
      throw new IllegalStateException(
          "it has restarted, or its reader has stood still for " + lease.toSeconds() + " s");
    }
    return held.view();
  }

  /** Closes a view, unless it is closed already. Blocks. */
  public void release(long id) {
    Optional.ofNullable(views.remove(id)).map(Held::view).ifPresent(close);
  }

  private void releaseIfExpired(long id) {
    var held = views.get(id);
    var nanosLeft = held == null ? 0 : held.expiryNanos() - nanoTime.getAsLong();
    if (nanosLeft > 0) {
      timer.accept(nanosLeft, () -> releaseIfExpired(id));
    } else {
      release(id);
    }
  }
}
