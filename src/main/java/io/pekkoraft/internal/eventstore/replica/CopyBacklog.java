package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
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
 * <p>Beside the keys of a {@link Backlog}, its range has a key for each {@link Holder}. After a
 * crash, the batches that the log replays are therefore kept too.
 */
final class CopyBacklog {
  static final int RANGE = ErasureMarks.RANGE - 1;

  private static final Logger LOG = LoggerFactory.getLogger(NodeStore.class);

  /** Comes out of the reserve, so that a nearly full node can still hand its replicas over. */
  private static final long MIN_LIMIT = 64 << 20;

  private final Backlog batches;
  private final Map<Holder, Need> needs = new LinkedHashMap<>();

  /** The copies of a group's replica. */
  record Holder(long group) {

    private static final int KEY_BYTES = Long.BYTES + 1;

    private byte[] key() {
      return ByteBuffer.allocate(KEY_BYTES).putLong(group).put((byte) (0)).array();
    }
  }

  private record Need(long after, CopyTimeout timeout) {}

  CopyBacklog(LongSupplier spareBytes) {
    this.batches = new Backlog(RANGE, () -> Math.max(MIN_LIMIT, spareBytes.getAsLong()));
  }

  Backlog batches() {
    return batches;
  }

  void load(StorageEngine store) {
    store.forEach(
        RANGE,
        (key, value) -> {
          if (key.length == Holder.KEY_BYTES) {
            keep(new Holder(ByteBuffer.wrap(key).getLong()), 0);
          } else {
            batches.found(key, value);
          }
        });
  }

  boolean isKeeping(Holder holder) {
    return needs.containsKey(holder);
  }

  void begin(Holder holder, StorageEngine.Changes changes) {
    changes.put(RANGE, holder.key(), new byte[0]);
  }

  void keep(Holder holder, long after) {
    needs.put(holder, new Need(after, new CopyTimeout()));
  }

  void end(Holder holder, StorageEngine.Changes changes) {
    changes.delete(RANGE, holder.key());
    needs.remove(holder);
  }

  /** Releases the batches of a replica that is deleted. */
  void endAll(long group, StorageEngine.Changes changes) {
    List.copyOf(needs.keySet()).stream()
        .filter(holder -> holder.group == group)
        .forEach(holder -> end(holder, changes));
  }

  void add(BatchQueue.Queued batch, StorageEngine.Changes changes) {
    var group = batch.source().group().value();
    if (!needs.isEmpty() && needs.keySet().stream().anyMatch(holder -> holder.group == group)) {
      batches.add(batch, changes);
    }
  }

  /** The last batch of each group that no copy needs. Other groups need none of theirs. */
  Map<Long, Long> unneeded() {
    var unneeded = new TreeMap<Long, Long>();
    needs.forEach((holder, need) -> unneeded.merge(holder.group, need.after(), Math::min));
    return unneeded;
  }

  List<Holder> expired(long nowNanos) {
    return needs.keySet().stream()
        .filter(holder -> needs.get(holder).timeout().hasExpired(nowNanos))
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
