package io.pekkoraft.internal.store.replica;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;

import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * A {@link ReadHandle} on a snapshot of the storage engine. It provides a replica's key-value data
 * and its metadata record ({@link StoredReplica}) as of the same moment, and converts failures of
 * the engine to {@link StoreException}s.
 */
final class ReplicaHandle implements ReadHandle, AutoCloseable {
  private final StorageEngine.Handle handle;
  private final long databaseNumber;
  private final UnaryOperator<StoreException> onFailure;
  private final StoredReplica stored;

  /**
   * Opens a handle on the current content of a database.
   *
   * @param onFailure called when a read fails. It returns the exception to throw to the reader
   */
  ReplicaHandle(
      StorageEngine engine, long databaseNumber, UnaryOperator<StoreException> onFailure) {
    this.databaseNumber = databaseNumber;
    this.onFailure = onFailure;
    this.handle = reporting(engine::handle);
    try {
      // Read the metadata record through the same handle, so that it belongs to the same moment as
      // the data.
      this.stored = reporting(() -> StoredReplica.in(handle)).orElse(StoredReplica.NONE);
    } catch (RuntimeException e) {
      handle.close();
      throw e;
    }
  }

  long databaseNumber() {
    return databaseNumber;
  }

  StoredReplica stored() {
    return stored;
  }

  @Override
  public long lastBatch() {
    return stored.lastBatch();
  }

  @Override
  public Optional<byte[]> get(byte[] key) {
    return reporting(() -> handle.get(DATA, key));
  }

  @Override
  public List<Optional<byte[]>> multiGet(List<byte[]> keys) {
    return reporting(() -> handle.multiGet(DATA, keys));
  }

  @Override
  public void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
    scan(from, Optional.of(to), visitor);
  }

  @Override
  public void scanBackward(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
    try {
      handle.scanBackward(DATA, from, to, visitor);
    } catch (StorageEngine.Failure e) {
      throw report(e);
    }
  }

  @Override
  public void scanChanging(
      byte[] from, byte[] to, boolean isBackward, BiPredicate<byte[], byte[]> visitor) {
    try {
      handle.scanChanging(DATA, from, to, isBackward, visitor);
    } catch (StorageEngine.Failure e) {
      throw report(e);
    }
  }

  @Override
  public boolean tryScan(
      byte[] from, byte[] to, int maxSkipped, BiPredicate<byte[], byte[]> visitor) {
    return reporting(() -> handle.tryScan(DATA, from, to, maxSkipped, visitor));
  }

  void scan(byte[] from, Optional<byte[]> to, BiPredicate<byte[], byte[]> visitor) {
    try {
      handle.scan(DATA, from, to, visitor);
    } catch (StorageEngine.Failure e) {
      throw report(e);
    }
  }

  private <T> T reporting(Supplier<T> read) {
    try {
      return read.get();
    } catch (StorageEngine.Failure e) {
      throw report(e);
    }
  }

  private StoreException report(StorageEngine.Failure cause) {
    return onFailure.apply(StoreException.of(cause));
  }

  @Override
  public void close() {
    handle.close();
  }
}
