package io.pekkoraft.internal.core.common.disk;

import java.io.IOError;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;

/**
 * The lower layer of all {@link LayeredMap}s that descend from one empty or loaded map. It is empty
 * until it is {@linkplain #attach attached} to a store.
 *
 * <p>Each map has a <em>version</em>, which grows with every change. A flush writes the changes of
 * one map, and opens a view of the store with that map's version. Later maps can read any view
 * whose version lies between their last flush and their own version, because their changes in
 * memory cover the difference. The current state therefore reads the newest view, and an older view
 * stays open only for a frozen map.
 *
 * <p>Any thread may read. One thread attaches, flushes and closes.
 */
public final class MapStore {
  /** Guards {@link #views} and {@link #isClosed}, so that nothing is closed during a read. */
  private final ReadWriteLock lock = new ReentrantReadWriteLock();

  private final NavigableMap<Long, KeyValueStore.View> views = new TreeMap<>();
  private volatile boolean isClosed;

  /** The number of frozen maps for each version. Guarded by this object's monitor. */
  private final NavigableMap<Long, Integer> pins = new TreeMap<>();

  private volatile @Nullable KeyValueStore store;
  private volatile long flushedVersion;
  private final AtomicBoolean isSuspect = new AtomicBoolean();

  /** Saves the second lookup when a handler reads a key and then changes it. */
  private volatile @Nullable Lookup lastLookup;

  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  private record Lookup(KeyValueStore.View view, byte[] storedKey, long hash) {}

  /** The versions of the views that a map can read. */
  record Window(long oldest, long newest, boolean isFrozen) {}

  private interface Read<T> {
    T from(KeyValueStore.View view) throws IOException;
  }

  /** Makes {@code opened} the content of version 0. This object closes it, even if this fails. */
  public void attach(KeyValueStore opened) throws IOException {
    store = opened;
    add(0, opened.view());
  }

  public boolean isAttached() {
    return store != null;
  }

  public boolean isClosed() {
    return isClosed;
  }

  /** Records that a read has failed or has returned wrong data. */
  void suspect() {
    isSuspect.set(true);
  }

  /** Returns true if a read has failed or has returned wrong data since the last call. */
  public boolean takeSuspicion() {
    return isSuspect.getAndSet(false);
  }

  /** Returns what the last flush has recorded, if that is intact. For the flushing thread. */
  public Optional<StoreLayout.Flushed> flushed() throws IOException {
    return StoreLayout.read(views.lastEntry().getValue());
  }

  /** Like {@link #flushed}, for the value of a {@link StoreLayout.Attachment}. */
  public Optional<byte[]> attachment(long number) throws IOException {
    return Optional.ofNullable(
        views.lastEntry().getValue().get(StoreLayout.keyOfAttachment(number)));
  }

  public void sync() throws IOException {
    Objects.requireNonNull(store).sync();
  }

  long flushedVersion() {
    return flushedVersion;
  }

  Optional<byte[]> get(Window window, byte[] key) {
    return read(
        window,
        Optional.empty(),
        view -> {
          byte[] storedKey = StoreLayout.keyOf(key);
          byte[] value = view.get(storedKey);
          if (!window.isFrozen()) {
            lastLookup = new Lookup(view, storedKey, ContentSum.hashOf(key, value));
          }
          return Optional.ofNullable(value);
        });
  }

  @SuppressWarnings("ReferenceEquality")
  long hashOf(Window window, byte[] key) {
    return read(
        window,
        ContentSum.ABSENT,
        view -> {
          byte[] storedKey = StoreLayout.keyOf(key);
          Lookup last = lastLookup;
          return last != null && last.view() == view && Arrays.equals(last.storedKey(), storedKey)
              ? last.hash()
              : ContentSum.hashOf(key, view.get(storedKey));
        });
  }

  List<Map.Entry<byte[], byte[]>> page(Window window, byte[] from, int maxCount) {
    return read(window, List.of(), view -> StoreLayout.page(view, from, maxCount));
  }

  private <T> T read(Window window, T ifEmpty, Read<T> read) {
    lock.readLock().lock();
    try {
      if (!isClosed && views.isEmpty()) {
        return ifEmpty;
      }
      var view = views.floorEntry(window.newest());
      if (view != null && view.getKey() >= window.oldest()) {
        try {
          return read.from(view.getValue());
        } catch (IOException e) {
          suspect();
          throw e;
        }
      }
      var reason =
          isClosed
              ? "The DiskMap is closed, because its peer has stopped or has replaced its state."
              : "The DiskMap is outdated. Do not keep it after its handler has returned.";
      if (window.isFrozen()) {
        throw new IllegalStateException(reason);
      }
      throw new IOException(reason);
    } catch (IOException e) {
      // A handler that caught an exception would turn this peer's failure into a result.
      throw new IOError(e);
    } finally {
      lock.readLock().unlock();
    }
  }

  synchronized void pin(long version) {
    pins.merge(version, 1, Integer::sum);
  }

  synchronized void unpin(long version) {
    pins.computeIfPresent(version, (_, count) -> count == 1 ? null : count - 1);
  }

  private synchronized boolean isPinned(long from, long until) {
    return !pins.subMap(from, until).isEmpty();
  }

  void flush(
      long version, List<Map.Entry<byte[], byte @Nullable []>> changes, StoreLayout.Flushed flushed)
      throws IOException {
    KeyValueStore target = store;
    if (target == null || isClosed || version < flushedVersion) {
      throw new IOException("The state is outdated, or its store is not open.");
    }
    add(version, StoreLayout.flush(target, changes, flushed));
  }

  /** Adds the newest view, and closes the views that no map needs any longer. */
  private void add(long version, KeyValueStore.View view) throws IOException {
    var unneeded = new ArrayList<AutoCloseable>();
    lock.writeLock().lock();
    try {
      Optional.ofNullable(views.put(version, view)).ifPresent(unneeded::add);
      for (long older : List.copyOf(views.headMap(version).keySet())) {
        if (!isPinned(older, views.higherKey(older))) {
          unneeded.add(views.remove(older));
        }
      }
      flushedVersion = version;
    } finally {
      lock.writeLock().unlock();
    }
    closeAll(unneeded);
  }

  /** Waits for the reads in progress, and closes the store. Later calls do nothing. */
  public void close() throws IOException {
    var open = new ArrayList<AutoCloseable>();
    lock.writeLock().lock();
    try {
      open.addAll(views.values());
      views.clear();
      if (!isClosed) {
        Optional.ofNullable(store).ifPresent(open::add);
      }
      isClosed = true;
    } finally {
      lock.writeLock().unlock();
    }
    closeAll(open);
  }

  private static void closeAll(List<AutoCloseable> resources) throws IOException {
    Exception failure = null;
    for (var resource : resources) {
      try {
        resource.close();
      } catch (Exception e) {
        failure = failure == null ? e : failure;
      }
    }
    if (failure != null) {
      throw new IOException(failure.getMessage(), failure);
    }
  }
}
