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
 * The database of a replica that is being prepared, normally for a node that has never run. A
 * restore, or a standby (a restore that keeps following the archive, which is the continuous
 * backup), fills the database and then normally turns it into a replica with {@link #adoptAs}.
 * Until then, the database can be in any directory on the node's disk, and does not have its final
 * group id and peer id.
 *
 * <p>This class is thread-safe. The methods block. Unless stated otherwise, they throw a {@link
 * StorageEngine.Failure} if the disk fails.
 */
public final class NewStore implements AutoCloseable {
  private static final long POLL_NANOS = Duration.ofMillis(10).toNanos();

  private final StoreFiles files;
  private final Path directory;

  /**
   * The open database. It is guarded by this object's monitor, except for its storage engine, which
   * is thread-safe.
   */
  private final ReplicaDatabase database;

  /**
   * Opens or creates the database.
   *
   * <p>Besides its data, a running replica keeps copies of its recent writes for the archive and
   * for the readers of its checkpoints (see {@link RetainedBatches}). A checkpoint's files may
   * contain such copies. This constructor deletes them, which does not affect the data.
   *
   * @param directory a directory that contains the files of a {@link Checkpoint} (a copy of a
   *     replica's database), the files of an earlier {@code NewStore}, or no files
   */
  public NewStore(StoreFiles files, Path directory) {
    this.files = files;
    this.directory = directory;
    this.database = new ReplicaDatabase(files, directory, SystemClock.JDK);
    try {
      database.release(Long.MAX_VALUE);
      if (database.record().equals(StoredReplica.NONE)) {
        // Write and flush the StoredReplica record before any data is added. TableLoader adds data
        // as whole table files, which are durable immediately, and a database with data but no
        // record is considered corrupt.
        database.replace(StoredReplica.NONE);
        flush();
      }
    } catch (RuntimeException e) {
      database.close();
      throw e;
    }
  }

  /**
   * Returns the initial state of the Raft state machine of a restored replica. A restore creates a
   * new Raft group, and all replicas of that group start with this state.
   *
   * <p>The state, a {@link Fence}, includes the number of the last batch (an atomic set of puts and
   * deletes) and a running hash of all batches. All restored data counts as batch 1, and the group
   * id serves as the initial hash.
   */
  public static Fence fenceOf(GroupId group) {
    return new Fence(0, 1, group.value(), List.of());
  }

  public synchronized StoredReplica stored() {
    return database.record();
  }

  /**
   * Applies the mutations atomically, without changing the {@link BatchPosition} that the database
   * has recorded.
   */
  public synchronized void write(Mutations mutations) {
    write(mutations, stored().position());
  }

  /**
   * Applies the mutations, and records {@code after} as the database's batch position in the same
   * atomic write.
   */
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
   * Runs {@code reader} on a consistent view of the current data, and returns its result.
   *
   * @throws StoreException if the disk fails
   */
  public <T> T read(Function<ReadHandle, T> reader) {
    try (var handle = handle()) {
      return reader.apply(handle);
    }
  }

  /**
   * Reads consecutive keys and values, starting at {@code from}, until the page has reached {@code
   * maxBytes} or there are no more keys. See {@link PinnedHandle#page}.
   *
   * @throws StoreException if the disk fails
   */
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

  /**
   * Verifies the metadata files that list the database's table files, and then returns the table
   * files. See {@link StorageEngine#tables}.
   */
  public List<StoredFile> verifiedTableList() {
    engine().verifyManifest();
    return engine().tables();
  }

  /** Verifies the checksum of a table file. See {@link StorageEngine#verify(StoredFile)}. */
  public void verify(StoredFile table) {
    engine().verify(table);
  }

  /** Makes all writes durable. */
  public void flush() {
    engine().flush();
  }

  /**
   * Rewrites the database's files without the data that has been deleted so far. It then updates
   * the {@link ErasureMark}, which is the time of the oldest deletion whose data may still be in
   * the files.
   *
   * <p>This method takes a long time, but other threads can continue to write. A call to {@link
   * #close} aborts it with an exception. Only one call may run at a time.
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
   * Closes the database, and durably moves it into a data directory (the directory in which a node
   * stores its data) as the replica of a peer in a new group. The database keeps its {@link
   * ErasureMark}, so the node knows if it still has to remove deleted data from the files. The
   * database must be on the same file system as the data directory, because it is moved by
   * renaming.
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
