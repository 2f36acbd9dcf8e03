package io.pekkoraft;

import io.pekkoraft.internal.core.common.disk.LayeredMap;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.Nullable;

/**
 * The state of a {@link DiskStateMachine}: an immutable map from bytes to bytes that can be larger
 * than the heap. Keys are ordered by {@link Arrays#compareUnsigned(byte[], byte[])}. All arrays are
 * copied on their way in and out.
 *
 * <p>{@link #put} and {@link #remove} return a new map, which takes effect only if the handler
 * passes it to {@code Effect().persist}. A handler must not keep a map or a stream after it has
 * returned.
 *
 * <p>Methods may block to read the disk, and throw an {@link java.io.IOError} if that fails. A
 * handler must not catch that error: the peer retries the command.
 */
@ApiMayChange
public final class DiskMap {
  static final DiskMap EMPTY = new DiskMap(null);

  /** Null for {@link #EMPTY}, which must never belong to a store, so that it can be reused. */
  private final @Nullable LayeredMap map;

  DiskMap(@Nullable LayeredMap map) {
    this.map = map;
  }

  LayeredMap layers() {
    return map == null ? LayeredMap.empty() : map;
  }

  /** Returns the value of {@code key}, or empty if the map has none. May read from the disk. */
  public Optional<byte[]> get(byte[] key) {
    return layers().get(key);
  }

  /** Returns a map in which {@code key} has the given value. */
  public DiskMap put(byte[] key, byte[] value) {
    return new DiskMap(layers().with(key.clone(), value.clone()));
  }

  /** Returns a map without {@code key}. */
  public DiskMap remove(byte[] key) {
    return new DiskMap(layers().with(key.clone(), null));
  }

  /**
   * Returns the entries whose keys start with {@code prefix}, in the order of their keys. The
   * stream reads the disk as it is consumed, and need not be closed.
   */
  public Stream<Map.Entry<byte[], byte[]>> entries(byte[] prefix) {
    return entries(prefix, prefix);
  }

  /** Like {@link #entries(byte[])}, but omits the keys that are less than {@code from}. */
  public Stream<Map.Entry<byte[], byte[]>> entries(byte[] prefix, byte[] from) {
    byte[] start = prefix.clone();
    return layers()
        .entriesFrom(Arrays.compareUnsigned(from, start) > 0 ? from.clone() : start)
        .takeWhile(entry -> startsWith(entry.getKey(), start));
  }

  private static boolean startsWith(byte[] key, byte[] prefix) {
    return key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
  }

  /** Returns the number of entries, without reading the disk. */
  public long size() {
    return layers().sum().count();
  }

  @Override
  public String toString() {
    return "DiskMap[size=" + size() + ", hash=" + Long.toHexString(layers().sum().hash()) + "]";
  }
}
