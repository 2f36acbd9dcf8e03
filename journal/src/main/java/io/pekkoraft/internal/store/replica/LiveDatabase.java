package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The database that a {@link Replica} currently uses, from the time it is opened until it fails or
 * is <em>retired</em> (closed on purpose because it was replaced or removed).
 *
 * <p>This class decides which exceptions are fatal for the database. A failure in {@link #change}
 * or {@link #persist} is fatal because writes may have been lost. Corrupt data is fatal too. Such
 * an exception fails the {@link FailureLatch}, which stops the replica's Raft peer. Other failures,
 * such as an I/O error during a read, leave the database open. A failed read through a {@link
 * #handle} still stops the peer.
 *
 * <p>This class is thread-safe, but only a thread that holds the replica's lock may use {@link
 * #database}, except for its storage engine, which is thread-safe.
 */
final class LiveDatabase {
  final long number;
  final Path directory;
  final ReplicaDatabase database;
  final FailureLatch latch;
  private final Object replicaLock;

  /**
   * True once {@link #retire} has been called to close the database. From then on, exceptions from
   * the storage engine are expected, and no longer stop the peer.
   */
  private volatile boolean isRetired;

  LiveDatabase(
      long number,
      Path directory,
      ReplicaDatabase database,
      FailureLatch latch,
      Object replicaLock) {
    this.number = number;
    this.directory = directory;
    this.database = database;
    this.latch = latch;
    this.replicaLock = replicaLock;
  }

  boolean isRetired() {
    return isRetired;
  }

  /**
   * Closes the database because a copy from another node has replaced it or because its replica is
   * being removed.
   */
  void retire() {
    isRetired = true;
    database.close();
  }

  /**
   * Opens a read handle. If a read through the handle fails, the Raft peer that is connected
   * through {@code source} is stopped, unless the database has been retired.
   *
   * @param source the connection between the replica and its running Raft peer
   */
  ReplicaHandle handle(ReplicaBinding source) {
    return new ReplicaHandle(database.engine(), number, cause -> failRead(source, cause));
  }

  private StoreException failRead(ReplicaBinding source, StoreException cause) {
    if (isRetired) {
      return new StoreException(
          "Replica "
              + source.replica().name()
              + " has moved to another node, or was replaced by a copy, while it was read. Try"
              + " again.");
    }
    // Stop the peer, but leave the database open unless its files are corrupt, because a failed
    // read does not lose any write.
    source.fail(cause);
    return cause.isDamage() ? latch.fail(cause) : cause;
  }

  /**
   * Reads the replica's metadata record from a {@link Checkpoint} of this database, which is a copy
   * of its files as of one batch of writes. The checkpoint shares its table files with this
   * database, so if the read finds corrupt data, this method also verifies the database.
   */
  StoredReplica recordIn(StoreFiles files, Path checkpoint) {
    try (var engine = files.openReadOnly(checkpoint)) {
      return StoredReplica.of(engine);
    } catch (StorageEngine.Damaged e) {
      check(StorageEngine::verify);
      throw e;
    }
  }

  /**
   * Applies a change to the database. Any exception is fatal for the database. The caller must hold
   * the replica's lock.
   */
  void change(Consumer<ReplicaDatabase> change) {
    latch.guard(() -> {
      Invariant.checkHeld(replicaLock);
      change.accept(database);
    });
  }

  /**
   * Runs a flush or a compaction. An exception is fatal for the database, because writes may have
   * been lost. If the database has been retired, exceptions are ignored.
   */
  void persist(Consumer<StorageEngine> task) {
    try {
      latch.requireWorking();
      task.accept(database.engine());
    } catch (RuntimeException | Error e) {
      if (!isRetired) {
        throw latch.fail(e);
      }
    }
  }

  /**
   * Runs a task whose failure cannot lose any write. A storage failure is thrown to the caller,
   * unless the database has been retired. Unlike a failed read through a {@link #handle}, the
   * failure stops the peer only if the data is corrupt.
   *
   * @return the result of the task, or empty after a storage failure if the database has been
   *     retired
   */
  <T> Optional<T> inspect(Function<StorageEngine, T> task) {
    try {
      latch.requireWorking();
      return Optional.of(task.apply(database.engine()));
    } catch (StorageEngine.Failure | StoreException e) {
      if (isRetired) {
        return Optional.empty();
      }
      throw e instanceof StorageEngine.Damaged ? latch.fail(e) : StoreException.of(e);
    }
  }

  /** Like {@link #inspect}, for a task without a result. */
  void check(Consumer<StorageEngine> task) {
    inspect(engine -> {
      task.accept(engine);
      return engine;
    });
  }
}
