package io.pekkoraft.internal.eventstore.replica;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.nio.ByteBuffer;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The catalog's record of a replica. It is written atomically with the replica's data.
 *
 * @param range the key range that holds the data
 * @param fence the fence after the last stored batch
 * @param isCopy whether the data came from another replica, and no comparison has confirmed it yet
 */
public record StoredReplica(int range, GroupId group, Fence fence, boolean isCopy) {
  private static final byte VERSION = 2;

  /** The range that maps the name of each replica to its record. */
  static final int CATALOG = 0;

  /** A replica without a batch. Its range stays empty. */
  static final StoredReplica NONE = new StoredReplica(1, GroupId.NONE, Fence.INITIAL, false);

  /** All replicas of a store by their names, which are {@code group/peer}. */
  public static SortedMap<String, StoredReplica> listAll(StorageEngine store) {
    var replicas = new TreeMap<String, StoredReplica>();
    store.forEach(CATALOG, (name, value) -> replicas.put(new String(name, UTF_8), decode(value)));
    return replicas;
  }

  static byte[] key(String name) {
    return name.getBytes(UTF_8);
  }

  public long lastBatch() {
    return fence.lastBatch();
  }

  StoredReplica withRange(int newRange) {
    return new StoredReplica(newRange, group, fence, isCopy);
  }

  StoredReplica withCopy(boolean newIsCopy) {
    return new StoredReplica(range, group, fence, newIsCopy);
  }

  byte[] encode() {
    var rest = fence.encode();
    return ByteBuffer.allocate(2 + Integer.BYTES + Long.BYTES + rest.length)
        .put(VERSION)
        .put((byte) (isCopy ? 1 : 0))
        .putInt(range)
        .putLong(group.value())
        .put(rest)
        .array();
  }

  static StoredReplica decode(byte[] bytes) {
    var buffer = ByteBuffer.wrap(bytes);
    if (buffer.get() != VERSION) {
      throw new IllegalArgumentException(
          "The record of a replica has the unknown version "
              + bytes[0]
              + ". Run the release that has written this directory.");
    }
    var isCopy = buffer.get() != 0;
    return new StoredReplica(
        buffer.getInt(), GroupId.of(buffer.getLong()), Fence.decode(buffer), isCopy);
  }
}
