package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.common.util.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;

/**
 * A view of a replica, and the batches that were stored after it. Together they give the data at
 * any later batch, so replicas can be compared at the same batch while no write waits. Thread-safe.
 */
public final class PinnedView implements AutoCloseable {
  private static final long MAX_RECORDED_BYTES = 16 << 20;

  /** Reading a key takes about as long as reading so many more bytes. */
  private static final int KEY_COST = 256;

  private final ReplicaBinding source;
  private final ReplicaView view;
  private final List<Mutations> recorded = Collections.synchronizedList(new ArrayList<>());

  /** Guarded by the monitor of the database. */
  private long recordedBytes;

  /**
   * Describes consecutive keys and their values. Equal data has equal digests.
   *
   * @param cost their bytes, and an allowance for each key
   * @param nextKey the first key after them; empty at the end of the data
   */
  public record Digest(int checksum, int cost, Optional<Bytes> nextKey) {}

  PinnedView(ReplicaBinding source, ReplicaView view) {
    this.source = source;
    this.view = view;
  }

  public GroupId group() {
    return view.stored().group();
  }

  /** See {@link StoredReplica#isCopy}. */
  public boolean isCopy() {
    return view.stored().isCopy();
  }

  /**
   * Records that all data was compared since this view was pinned, and is sound. The view may be
   * closed. Blocks.
   */
  public void confirmCopy() {
    source.database().confirmCopy(source.replica().name(), view.stored().range());
  }

  /** The last batch at the time of pinning. */
  public long lastBatch() {
    return view.lastBatch();
  }

  void record(BatchQueue.Queued batch) {
    if (batch.source() == source
        && batch.fence().lastBatch() == lastBatch() + recorded.size() + 1
        && recordedBytes < MAX_RECORDED_BYTES) {
      recorded.add(batch.mutations());
      recordedBytes += batch.mutations().size();
    }
  }

  /** See {@link ReplicaStore#whenStored}. */
  public CompletableFuture<Long> whenStored(long batch) {
    return source.replica().whenStored(batch);
  }

  /**
   * Reads the data as it was after {@code batch}, from a key until the cost is reached. Blocks.
   *
   * @throws StoreException if that batch was not recorded, or the disk fails
   */
  public synchronized Digest digest(long batch, byte[] from, int maxCost) {
    var changes = changesThrough(batch).tailMap(from, true);
    var sum = new Sum(maxCost);
    view.scan(
        from,
        Optional.empty(),
        (key, value) -> {
          if (changes.floorKey(key) == null) {
            sum.add(key, value);
          } else {
            changes.putIfAbsent(key, Optional.of(value));
            sum.takeAll(changes.headMap(key, true));
          }
          return sum.nextKey.isEmpty();
        });
    sum.takeAll(changes);
    return new Digest((int) sum.crc.getValue(), sum.cost, sum.nextKey);
  }

  /** A deleted key has an empty value. */
  private NavigableMap<byte[], Optional<byte[]>> changesThrough(long batch) {
    if (batch < lastBatch() || batch > lastBatch() + recorded.size()) {
      throw new StoreException(source.replica().name() + " has not recorded batch " + batch + ".");
    }
    var changes = new TreeMap<byte[], Optional<byte[]>>(Arrays::compareUnsigned);
    for (var i = 0; i < batch - lastBatch(); i++) {
      recorded
          .get(i)
          .forEach(
              (key, value) -> changes.put(key, Optional.of(value)),
              key -> changes.put(key, Optional.empty()));
    }
    return changes;
  }

  Database database() {
    return source.database();
  }

  @Override
  public synchronized void close() {
    source.database().unpin(this);
    view.close();
    recorded.clear();
  }

  private static final class Sum {
    private final CRC32C crc = new CRC32C();
    private final ByteBuffer sizes = ByteBuffer.allocate(2 * Integer.BYTES);
    private final int maxCost;
    private int cost;
    private Optional<Bytes> nextKey = Optional.empty();

    Sum(int maxCost) {
      this.maxCost = maxCost;
    }

    void takeAll(NavigableMap<byte[], Optional<byte[]>> entries) {
      for (var entry = entries.pollFirstEntry(); entry != null; entry = entries.pollFirstEntry()) {
        if (entry.getValue().isPresent()) {
          add(entry.getKey(), entry.getValue().get());
        }
      }
    }

    void add(byte[] key, byte[] value) {
      if (cost < maxCost) {
        crc.update(sizes.clear().putInt(key.length).putInt(value.length).array());
        crc.update(key);
        crc.update(value);
        cost += key.length + value.length + KEY_COST;
      } else if (nextKey.isEmpty()) {
        nextKey = Optional.of(Bytes.wrap(key));
      }
    }
  }
}
