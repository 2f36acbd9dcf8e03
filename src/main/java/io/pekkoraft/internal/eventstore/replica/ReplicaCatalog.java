package io.pekkoraft.internal.eventstore.replica;

import static io.pekkoraft.internal.eventstore.replica.StoredReplica.CATALOG;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Maps the name of each replica on this node to the key range that holds its data, and to its last
 * stored batch. The records are stored in the engine, and this class has the same ones in memory.
 *
 * <p>Invariant: a replica's range holds exactly the batches up to the one in its record, because
 * both change in one atomic write. Readers find a range only through the stored record. So all data
 * of a replica can be replaced at once, by filling another range and then changing the record.
 *
 * <p>The caller holds the monitor of the {@link Database}, unless the method takes it itself.
 */
final class ReplicaCatalog {
  private final Database database;
  private final KeyRanges ranges;
  private final BatchRetention retention;

  /** By {@code group/peer}. A replica has no record until it stores a batch or a copy. */
  private final Map<String, StoredReplica> records = new TreeMap<>();

  ReplicaCatalog(Database database, KeyRanges ranges, BatchRetention retention) {
    this.database = database;
    this.ranges = ranges;
    this.retention = retention;
  }

  void load(StorageEngine engine) {
    records.putAll(StoredReplica.listAll(engine));
  }

  StoredReplica get(String name) {
    return records.getOrDefault(name, StoredReplica.NONE);
  }

  List<Integer> ranges() {
    return records.values().stream().map(StoredReplica::range).toList();
  }

  List<GroupId> groups() {
    return records.values().stream().map(StoredReplica::group).toList();
  }

  /** About how many bytes of the disk a replica takes. */
  long sizeOf(String name) {
    synchronized (database) {
      return get(name).lastBatch() == 0 ? 0 : ranges.sizeOf(get(name).range());
    }
  }

  /** Changes a record during a write. The caller must call {@link #addRecord} in the same write. */
  void putInMemory(String name, StoredReplica replica) {
    records.put(name, replica);
  }

  void addRecord(String name, StorageEngine.Changes changes) {
    changes.put(CATALOG, StoredReplica.key(name), get(name).encode());
  }

  private void put(String name, StoredReplica replica) {
    database.write(changes -> changes.put(CATALOG, StoredReplica.key(name), replica.encode()));
    records.put(name, replica);
  }

  /**
   * Replaces the data of a replica by a complete copy from another node. One write points the
   * record to the new range and marks the old range for deletion. So a crash leaves the replica
   * with one of the two, and never with less than it had.
   */
  void switchToCopy(Replica replica, StoredReplica copy) {
    var name = replica.name();
    var old = get(name);
    if (old.lastBatch() >= copy.lastBatch()) {
      // The replica has caught up from the Raft log meanwhile, and must not go back.
      ranges.delete(copy.range(), changes -> {});
      return;
    }
    ranges.delete(
        old.range(),
        changes -> {
          changes.put(CATALOG, StoredReplica.key(name), copy.encode());
          changes.delete(copy.range(), KeyRanges.DISPOSABLE);
        });
    records.put(name, copy);
    replica.stored(copy.lastBatch());
  }

  /**
   * Records that the copy in {@code range} has passed a comparison with the other replicas. Does
   * nothing if a newer copy has replaced it during the comparison.
   */
  void confirmCopy(String name, int range) {
    synchronized (database) {
      if (get(name).range() == range && get(name).isCopy()) {
        put(name, get(name).withCopy(false));
      }
    }
  }

  /** See {@link Database#reassign}. */
  Fence reassign(String name, GroupId group) {
    var old = get(name);
    if (old.lastBatch() > 0) {
      put(name, new StoredReplica(old.range(), group, old.fence(), old.isCopy()));
    }
    return old.fence();
  }

  /** Deletes the record and the data of a replica. */
  void delete(String name) {
    var old = get(name);
    ranges.delete(
        old.range(),
        changes -> {
          changes.delete(CATALOG, StoredReplica.key(name));
          retention.endAllCopies(old.group(), changes);
        });
    records.remove(name);
  }
}
