package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The latest batches of the groups that copy a replica to another node. Each replica of such a
 * group keeps them, because it may be the leader that continues the copy. Guarded by the monitor of
 * its {@link Database}.
 *
 * <p>Beside the keys of a {@link Backlog}, its range has the id of each such group as a key. After
 * a crash, the batches that the log replays are therefore kept too.
 */
final class CopyBacklog {
  static final int RANGE = ErasureMarks.RANGE - 1;

  private static final Logger LOG = LoggerFactory.getLogger(NodeStore.class);

  /** Comes out of the reserve, so that a nearly full node can still hand its replicas over. */
  private static final long MIN_LIMIT = 64 << 20;

  private final Backlog batches;
  private final Map<Long, Need> needs = new TreeMap<>();

  private record Need(long after, CopyTimeout timeout) {}

  CopyBacklog(LongSupplier spareBytes) {
    this.batches = new Backlog(RANGE, () -> Math.max(MIN_LIMIT, spareBytes.getAsLong()));
  }

  Backlog batches() {
    return batches;
  }

  private static byte[] key(long group) {
    return ByteBuffer.allocate(Long.BYTES).putLong(group).array();
  }

  void load(StorageEngine store) {
    store.forEach(
        RANGE,
        (key, value) -> {
          if (key.length == Long.BYTES) {
            keep(ByteBuffer.wrap(key).getLong(), 0);
          } else {
            batches.found(key, value);
          }
        });
  }

  boolean isKeeping(long group) {
    return needs.containsKey(group);
  }

  void begin(long group, StorageEngine.Changes changes) {
    changes.put(RANGE, key(group), new byte[0]);
  }

  void keep(long group, long after) {
    needs.put(group, new Need(after, new CopyTimeout()));
  }

  void end(long group, StorageEngine.Changes changes) {
    changes.delete(RANGE, key(group));
    needs.remove(group);
  }

  void add(BatchQueue.Queued batch, StorageEngine.Changes changes) {
    if (!needs.isEmpty() && isKeeping(batch.source().group().value())) {
      batches.add(batch, changes);
    }
  }

  /** The last batch of each group that no copy needs. Other groups need none of theirs. */
  Map<Long, Long> unneeded() {
    var unneeded = new TreeMap<Long, Long>();
    needs.forEach((group, need) -> unneeded.put(group, need.after()));
    return unneeded;
  }

  List<Long> expired(long nowNanos) {
    return needs.keySet().stream()
        .filter(group -> needs.get(group).timeout().hasExpired(nowNanos))
        .toList();
  }

  /** Returns whether the caller must drop the range. */
  boolean clearIfTooLarge() {
    var isCleared = batches.clearIfTooLarge();
    if (isCleared) {
      needs.clear();
      LOG.warn(
          "The batches that this node keeps for copies to other nodes have taken half of its spare"
              + " disk space, so it drops them, and these copies may begin again. Check that their"
              + " receivers run and keep up with the writes, or enlarge the disk.");
    }
    return isCleared;
  }
}
