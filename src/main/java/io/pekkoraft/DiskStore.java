package io.pekkoraft;

import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.Nullable;

/**
 * The sorted key-value database, such as RocksDB, that holds a {@link DiskMap}. Only the library
 * calls it. The library chooses the keys, and stores the applied log index, the client sessions and
 * the timers in the same batches as the application's data.
 *
 * <p>All methods may block. One thread at a time calls the methods of the store, while other
 * threads read its views. If {@link #write} or {@link #sync} throws, the peer closes the store and
 * restarts.
 */
@ApiMayChange
public interface DiskStore {
  /** The content of the store at one moment. Several threads may read a view at the same time. */
  interface View {
    /** Returns the value in a new array, or null if the key is absent. */
    byte @Nullable [] get(byte[] key) throws Exception;

    /**
     * Passes the entries whose keys are at least {@code from} to {@code visitor}, in new arrays,
     * until the visitor returns false. Keys are ordered by {@link
     * java.util.Arrays#compareUnsigned(byte[], byte[])}. If the scan fails, the method must throw
     * instead of ending early.
     */
    void scan(byte[] from, BiPredicate<byte[], byte[]> visitor) throws Exception;

    /** Releases the resources of the view, which is not used afterwards. */
    void close() throws Exception;
  }

  /** Returns a view that shows all earlier writes, and none of the later ones. */
  View view() throws Exception;

  /**
   * Writes a batch atomically. Until {@link #sync} returns, a crash may lose the whole batch, but
   * never a part of it.
   *
   * @param changes sorted by key. A null value deletes the key. The arrays must not be changed
   */
  void write(List<Map.Entry<byte[], byte @Nullable []>> changes) throws Exception;

  /** Makes all writes durable, so that they survive a power failure. */
  void sync() throws Exception;

  /** Called exactly once, after all views have been closed, unless the process is killed. */
  void close() throws Exception;
}
