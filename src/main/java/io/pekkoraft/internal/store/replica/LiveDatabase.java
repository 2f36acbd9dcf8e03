package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The live database of a {@link Replica}, from its opening until it fails or is replaced. It
 * decides which exceptions are the end of it. Thread-safe, but only the owner of the replica's lock
 * may use the {@link #database}.
 */
final class LiveDatabase {
  final long number;
  final Path directory;
  final ReplicaDatabase database;
  final FailureLatch latch;
  private final Object replicaLock;

  /** Once set, the engine is closed on purpose, so its exceptions no longer stop the peer. */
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

  /** Closes it, because a copy has replaced it or its replica is removed. */
  void retire() {
    isRetired = true;
    database.close();
  }

  /** A read handle whose failures stop a run of the peer. */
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
    // A failed read loses no write, so the database stays open, unless its files are wrong.
    source.fail(cause);
    return cause.isDamage() ? latch.fail(cause) : cause;
  }

  /** The record in a checkpoint of this database, which has the same damage if it has any. */
  StoredReplica recordIn(StoreFiles files, Path checkpoint) {
    try (var engine = files.openReadOnly(checkpoint)) {
      return StoredReplica.of(engine);
    } catch (StorageEngine.Damaged e) {
      check(StorageEngine::verify);
      throw e;
    }
  }

  /** Changes the database. The caller holds the replica's lock. */
  void change(Consumer<ReplicaDatabase> change) {
    latch.guard(
        () -> {
          Invariant.checkHeld(replicaLock);
          change.accept(database);
        });
  }

  /** Flushes or compacts, unless it is retired. After an exception, writes may be lost. */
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
   * Runs a task that loses no write when it fails, so only damaged data stops the peer.
   *
   * @return empty if it is retired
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
    inspect(
        engine -> {
          task.accept(engine);
          return engine;
        });
  }
}
