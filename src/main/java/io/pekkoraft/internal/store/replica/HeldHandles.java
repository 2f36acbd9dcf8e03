package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.SystemClock;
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
 * The read handles that this node holds open for readers on other nodes. A reader may die at any
 * time, and an open handle keeps disk space and delays erasures, so each handle has a lease.
 * Thread-safe.
 *
 * @param <V> a {@link PinnedHandle}, or what has one
 */
public final class HeldHandles<V> {
  private final Duration lease;
  private final Consumer<V> close;
  private final LongSupplier nanoTime;
  private final BiConsumer<Long, Runnable> timer;
  private final Map<Long, Held<V>> handles = new ConcurrentHashMap<>();

  private record Held<V>(V handle, long expiryNanos) {}

  /**
   * @param blocking closes the read handles that expire
   */
  public HeldHandles(Duration lease, Consumer<V> close, SystemClock clock, Executor blocking) {
    this(
        lease,
        close,
        clock::nanoTime,
        (nanos, task) ->
            clock
                .orTimeout(new CompletableFuture<>(), Duration.ofNanos(nanos).plusMillis(1))
                .whenCompleteAsync((never, timeout) -> task.run(), blocking));
  }

  HeldHandles(
      Duration lease, Consumer<V> close, LongSupplier nanoTime, BiConsumer<Long, Runnable> timer) {
    this.lease = lease;
    this.close = close;
    this.nanoTime = nanoTime;
    this.timer = timer;
  }

  /**
   * Returns the id of the read handle. It is random, so that an id from before a restart is
   * unknown.
   */
  public long hold(V handle) {
    var id = ThreadLocalRandom.current().nextLong();
    handles.put(id, leased(handle));
    timer.accept(lease.toNanos(), () -> releaseIfExpired(id));
    return id;
  }

  private Held<V> leased(V handle) {
    return new Held<>(handle, nanoTime.getAsLong() + lease.toNanos());
  }

  /**
   * Returns a read handle, and renews its lease.
   *
   * @throws IllegalStateException if this node no longer holds it
   */
  public V use(long id) {
    var held = handles.computeIfPresent(id, (key, old) -> leased(old.handle()));
    if (held == null) {
      throw new IllegalStateException(
          "it has restarted, or its reader has stood still for " + lease.toSeconds() + " s");
    }
    return held.handle();
  }

  /** Closes a read handle, unless it is closed already. Blocks. */
  public void release(long id) {
    Optional.ofNullable(handles.remove(id)).map(Held::handle).ifPresent(close);
  }

  private void releaseIfExpired(long id) {
    var held = handles.get(id);
    var nanosLeft = held == null ? 0 : held.expiryNanos() - nanoTime.getAsLong();
    if (nanosLeft > 0) {
      timer.accept(nanosLeft, () -> releaseIfExpired(id));
    } else {
      release(id);
    }
  }
}
