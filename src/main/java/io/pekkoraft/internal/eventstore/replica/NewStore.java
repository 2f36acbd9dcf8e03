package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.eventstore.rocksdb.RocksEngine;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Fills the event store of a node that has never run. All data of a replica counts as its first
 * batch. The methods block, and throw a {@link StorageEngine.Failure} if the disk fails.
 */
public final class NewStore implements AutoCloseable {
  private static final long MEMORY_BYTES = 64 << 20;

  private final RocksEngine store;
  private final Map<String, Integer> ranges = new HashMap<>();
  private final ErasureMarks marks = new ErasureMarks();

  /**
   * @param dataDirectory the node's data directory
   */
  public NewStore(Path dataDirectory) {
    this.store = RocksEngine.open(dataDirectory.resolve(StorageEngine.DIRECTORY), MEMORY_BYTES);
  }

  /** The state that the checkpoint of each new replica of a group must hold. */
  public static Fence fenceOf(GroupId group) {
    return new Fence(0, 1, group.value(), List.of());
  }

  /**
   * @param index of the group, from 0. It gives the group the same range in all stores, so that
   *     they can ingest the same tables
   */
  public void addReplica(String group, int index, PeerId peer, GroupId id) {
    var range = StoredReplica.NONE.range() + 1 + index;
    var replica = new StoredReplica(range, id, fenceOf(id), /* isCopy= */ false);
    ranges.put(group, range);
    store.write(
        changes ->
            changes.put(
                StoredReplica.CATALOG, StoredReplica.key(group + "/" + peer), replica.encode()));
  }

  boolean has(String group) {
    return ranges.containsKey(group);
  }

  RocksEngine.RocksTable newTable(String group) {
    return store.newTable(ranges.get(group));
  }

  void ingestCopyOf(RocksEngine.RocksTable table) {
    table.copyTo(store);
  }

  /** Changes the replica of a group, if this store has one. */
  public void write(String group, Mutations mutations) {
    var range = ranges.get(group);
    if (range != null) {
      store.write(
          changes ->
              mutations.forEach(
                  (key, value) -> changes.put(range, key, value),
                  key -> {
                    changes.delete(range, key);
                    marks.mark(range, mutations, changes);
                  }));
    }
  }

  /** Applies {@code reader} to each replica. */
  public <T> List<T> readAll(Function<StoreView, T> reader) {
    var results = new ArrayList<T>();
    for (var name : StoredReplica.listAll(store).keySet()) {
      try (var view = new ReplicaView(store.view(), name, failure -> {})) {
        results.add(reader.apply(view));
      }
    }
    return results;
  }

  /** Makes all writes durable. */
  public void flush() {
    store.flush();
  }

  @Override
  public void close() {
    store.close();
  }
}
