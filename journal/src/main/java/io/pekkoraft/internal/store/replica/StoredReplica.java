package io.pekkoraft.internal.store.replica;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;
import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.RECORD;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The metadata record of a replica, which is one node's copy of the data of a Raft group in the
 * event store. A group's data changes in numbered batches of puts and deletes, and this record
 * identifies the group and the last batch that the replica has stored. The record is stored in the
 * replica's database and is written atomically with the data, so it is also copied with the data
 * into a {@link Checkpoint}.
 *
 * @param fence the group's {@link Fence} (the state of its state machine) after the last stored
 *     batch
 * @param isCopy true if the data was copied from another replica, and the scrub (the background
 *     check for corrupt data) has not confirmed it yet
 * @param erasureMark the time of the oldest deletion whose data may still be in the files, or empty
 *     if there is no such deletion. See {@link ErasureMark}
 * @param lastScrub the start time of the last check in which the scrub found all of the replica's
 *     data correct. In a cluster, this check is the comparison with the other replicas
 */
public record StoredReplica(
    GroupId group,
    Fence fence,
    boolean isCopy,
    Optional<Instant> erasureMark,
    Optional<Instant> lastScrub) {
  /** The record of a replica that has not stored any batch. */
  static final StoredReplica NONE =
      new StoredReplica(GroupId.NONE, Fence.INITIAL, false, Optional.empty(), Optional.empty());

  private static final byte[] KEY = {};
  private static final byte VERSION = 3;
  private static final long NO_TIME = Long.MIN_VALUE;

  /**
   * Reads the record through a handle. Returns empty for a new database, which has no record yet.
   */
  static Optional<StoredReplica> in(StorageEngine.Handle handle) {
    return handle.get(RECORD, KEY).map(StoredReplica::decode);
  }

  /**
   * Reads the record of a database, or returns {@link #NONE} if the database is empty. If the
   * database has data but no record, this method marks it as damaged and throws an exception.
   */
  static StoredReplica of(StorageEngine engine) {
    try (var handle = engine.handle()) {
      var record = in(handle);
      if (record.isEmpty() && handle.ceiling(DATA, new byte[0]).isPresent()) {
        throw engine.markDamaged(
            "the database contains data, but no record with the replica's metadata");
      }
      return record.orElse(NONE);
    }
  }

  /**
   * Verifies the replicas of a stopped node, without modifying any file. A replica's directory may
   * contain several databases. This method checks only the live database, which is the one that the
   * replica uses.
   *
   * @param store the {@code state} directory, which holds the directories of the node's replicas
   * @return the records of the replicas that have stored at least one batch, keyed by {@code
   *     group/peer}
   */
  public static Map<String, StoredReplica> verifyAll(StoreFiles files, Path store) {
    var records = new TreeMap<String, StoredReplica>();
    for (var id : ReplicaDirectory.list(files, store, Map::entry)) {
      var directory =
          new ReplicaDirectory(files, store, id.getKey(), id.getValue(), SystemClock.JDK);
      // Skip a database directory that has neither RocksDB's file CURRENT nor a data file (.sst). A
      // process can leave such a directory if it is killed while creating the database.
      var live = directory.live().map(directory::databasePath).filter(it -> hasData(files, it));
      if (live.isPresent()) {
        try (var engine = files.openReadOnly(live.get())) {
          engine.verify();
          records.put(id.getKey() + "/" + id.getValue(), of(engine));
        }
      }
    }
    records.values().removeIf(record -> record.lastBatch() == 0);
    return records;
  }

  private static boolean hasData(StoreFiles files, Path database) {
    return files.list(database).stream().anyMatch(name -> name.matches("CURRENT|.*[.]sst"));
  }

  void addTo(StorageEngine.Changes changes) {
    changes.put(RECORD, KEY, encode());
  }

  public long lastBatch() {
    return fence.lastBatch();
  }

  public BatchPosition position() {
    return BatchPosition.of(group.value(), fence);
  }

  StoredReplica at(GroupId newGroup, Fence newFence) {
    return new StoredReplica(newGroup, newFence, isCopy, erasureMark, lastScrub);
  }

  StoredReplica withCopy(boolean newIsCopy) {
    return new StoredReplica(group, fence, newIsCopy, erasureMark, lastScrub);
  }

  StoredReplica withErasureMark(Optional<Instant> mark) {
    return new StoredReplica(group, fence, isCopy, mark, lastScrub);
  }

  StoredReplica scrubbedAt(Instant time) {
    return new StoredReplica(group, fence, /* isCopy= */ false, erasureMark, Optional.of(time));
  }

  byte[] encode() {
    var rest = fence.encode();
    return ByteBuffer.allocate(2 + 3 * Long.BYTES + rest.length)
        .put(VERSION)
        .put((byte) (isCopy ? 1 : 0))
        .putLong(group.value())
        .putLong(erasureMark.map(Instant::toEpochMilli).orElse(NO_TIME))
        .putLong(lastScrub.map(Instant::toEpochMilli).orElse(NO_TIME))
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
    var group = GroupId.of(buffer.getLong());
    var erasureMark = timeOf(buffer.getLong());
    var lastScrub = timeOf(buffer.getLong());
    return new StoredReplica(group, Fence.decode(buffer), isCopy, erasureMark, lastScrub);
  }

  private static Optional<Instant> timeOf(long millis) {
    return millis == NO_TIME ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
  }
}
