package io.pekkoraft.internal.store.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The database of a replica for a node that has never run, while a restore or a standby fills it.
 * It may lie in any directory on the node's disk, and gets its ids only at the end.
 *
 * <p>Thread-safe. The methods block, and throw a {@link StorageEngine.Failure} if the disk fails.
 */
public final class NewStore implements AutoCloseable {
  private static final long POLL_NANOS = Duration.ofMillis(10).toNanos();

  private final StoreFiles files;
  private final Path directory;

  /** Guarded by the monitor, except for its engine. */
  private final ReplicaDatabase database;

  /**
   * @param directory has the files of a {@link Checkpoint}, those of an earlier run, or none
   */
  public NewStore(StoreFiles files, Path directory) {
    this.files = files;
    this.directory = directory;
    this.database = new ReplicaDatabase(files, directory, SystemClock.JDK);
    try {
      database.release(Long.MAX_VALUE);
      if (database.record().equals(StoredReplica.NONE)) {
        // A table is durable at once, and without a record it would count as damage.
        database.replace(StoredReplica.NONE);
        flush();
      }
    } catch (RuntimeException e) {
      database.close();
      throw e;
    }
  }

  /** The state of each new replica of a group. All its data counts as its first batch. */
  public static Fence fenceOf(GroupId group) {
    return new Fence(0, 1, group.value(), List.of());
  }

  public synchronized StoredReplica stored() {
    return database.record();
  }

  /** Changes the data atomically. */
  public synchronized void write(Mutations mutations) {
    write(mutations, stored().position());
  }

  /** Like {@link #write(Mutations)}, and records in the same write how far the data has got. */
  public synchronized void write(Mutations mutations, BatchPosition after) {
    var fence = new Fence(0, after.batch(), after.digest(), List.of());
    var batch = new ReplicaDatabase.Batch(GroupId.of(after.group()), fence, mutations);
    database.append(List.of(batch), /* isRetained= */ false);
  }

  StorageEngine engine() {
    return database.engine();
  }

  private ReplicaHandle handle() {
    return new ReplicaHandle(engine(), 0, failure -> failure);
  }

  /**
   * @throws StoreException if the disk fails
   */
  public <T> T read(Function<ReadHandle, T> reader) {
    try (var handle = handle()) {
      return reader.apply(handle);
    }
  }

  /** See {@link PinnedHandle#page}. */
  public PinnedHandle.Page page(Bytes from, int maxBytes) {
    var page = new PinnedHandle.PageBuilder(from.toArray(), maxBytes);
    try (var handle = handle()) {
      handle.scan(
          from.toArray(),
          Optional.empty(),
          (key, value) -> {
            page.add(key, value);
            return !page.isFull();
          });
    }
    return page.build();
  }

  /** See {@link StorageEngine#tables}. It also verifies the files that list the tables. */
  public List<StoredFile> verifiedTableList() {
    engine().verifyManifest();
    return engine().tables();
  }

  /** See {@link StorageEngine#verify(StoredFile)}. */
  public void verify(StoredFile table) {
    engine().verify(table);
  }

  /** Makes all writes durable. */
  public void flush() {
    engine().flush();
  }

  /**
   * Removes the data that is deleted by now from the files, and then its erasure mark. That takes
   * long, but writes go on, and {@link #close} ends it with an exception. One at a time.
   */
  public void eraseDeleted() {
    synchronized (this) {
      database.beginErasure();
    }
    await(engine().whenHandlesEnd());
    await(engine().rewrite());
    synchronized (this) {
      database.endErasure();
    }
    flush();
  }

  private static void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  /**
   * Closes the database, and durably makes it the replica of a peer in a new group. It keeps its
   * erasure mark. The directory must be on the file system of the data directory.
   */
  public synchronized void adoptAs(Path dataDirectory, String group, PeerId peer, GroupId id) {
    database.replace(stored().at(id, fenceOf(id)).withCopy(false));
    flush();
    close();
    var store = dataDirectory.resolve(StorageEngine.DIRECTORY);
    new ReplicaDirectory(files, store, group, peer, SystemClock.JDK).promote(directory);
    files.sync(directory.getParent());
  }

  @Override
  public void close() {
    database.close();
  }
}
