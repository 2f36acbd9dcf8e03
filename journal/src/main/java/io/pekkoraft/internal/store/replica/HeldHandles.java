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
 * Keeps handles open on behalf of clients, which may be on other nodes and refer to the handles by
 * id. A handle is typically a read-only view of a database as of one moment. For example, the scrub
 * (the background check of stored data) keeps a {@link PinnedHandle} open while it compares
 * replicas.
 *
 * <p>A client may crash at any time, and an open read handle keeps deleted data on disk, which uses
 * space and delays its erasure (the removal of its bytes from the files). Each handle therefore has
 * a <em>lease</em>, a time limit that each use renews, and is closed when the lease expires. This
 * class is thread-safe.
 *
 * @param <V> the type of the handles, such as {@link PinnedHandle}. A handle can also stand for a
 *     pause of a group's writes, in which case closing the handle ends that pause
 */
public final class HeldHandles<V> {
  private final Duration lease;
  private final Consumer<V> close;
  private final LongSupplier nanoTime;
  private final BiConsumer<Long, Runnable> timer;
  private final Map<Long, Held<V>> handles = new ConcurrentHashMap<>();

  private record Held<V>(V handle, long expiryNanos) {}

  /**
   * Creates an empty set of handles.
   *
   * @param lease how long a handle stays open after its last use
   * @param close the function that closes a handle
   * @param blocking the executor on which expired handles are closed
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
   * Starts the lease of a handle, and returns the handle's id. Ids are random, so that an id from
   * before a restart of this node is not mistaken for a new handle.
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
   * Returns the handle with the given id, and renews its lease.
   *
   * @throws IllegalStateException if this node no longer holds the handle, for example because the
   *     lease has expired or the node has restarted
   */
  public V use(long id) {
    var held = handles.computeIfPresent(id, (key, old) -> leased(old.handle()));
    if (held == null) {
      throw new IllegalStateException(
          "The node no longer holds the read handle: the node has restarted, or the handle was not"
              + " used for "
              + lease.toSeconds()
              + " s");
    }
    return held.handle();
  }

  /** Closes the handle with the given id, unless it is already closed. This method blocks. */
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
