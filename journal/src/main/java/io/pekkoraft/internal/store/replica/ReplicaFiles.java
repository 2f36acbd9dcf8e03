package io.pekkoraft.internal.store.replica;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Measures and verifies the files of the database that a {@link Replica} currently uses, while
 * writes continue. For example, the scrub (the background check for corrupt data) uses this class
 * to verify the checksums of the database's table files (RocksDB's SST files).
 *
 * <p>This class is thread-safe. The methods block, and throw a {@link StoreException} if the disk
 * fails.
 */
public final class ReplicaFiles {
  private final StoreFiles files;
  private final Supplier<Optional<LiveDatabase>> live;

  ReplicaFiles(StoreFiles files, Supplier<Optional<LiveDatabase>> live) {
    this.files = files;
    this.live = live;
  }

  private <T> Optional<T> inspect(Function<StorageEngine, T> task) {
    return live.get().flatMap(it -> it.inspect(task));
  }

  /**
   * Returns the approximate disk space, in bytes, that the replica's key-value data uses. The
   * {@link RetainedBatches} are not included. They are recent writes that are kept for backups and
   * for nodes that are copying this database.
   */
  public long diskBytes() {
    return inspect(engine -> engine.estimateSize(DATA)).orElse(0L);
  }

  /**
   * Returns the total size and key count of the database's table files, or zeros if the replica has
   * no database. See {@link StorageEngine#size}.
   */
  public StorageEngine.Size size() {
    return inspect(StorageEngine::size).orElse(new StorageEngine.Size(0, 0, 0));
  }

  /** Returns the table files that the database currently uses, oldest first. */
  public List<StoredFile> tables() {
    return inspect(StorageEngine::tables).orElse(List.of());
  }

  /**
   * Reads raw bytes from a table file, bypassing the database's cache. Fails if a compaction has
   * deleted the file.
   */
  public Bytes readTable(String name, long offset, int maxBytes) {
    return live.get()
        .map(it -> it.directory.resolve(name))
        .map(table -> StoreException.translating(() -> files.read(table, offset, maxBytes)))
        .orElse(Bytes.EMPTY);
  }

  /**
   * Verifies the checksum of a table file, if the current database still uses the file. A corrupt
   * file stops the replica's Raft peer, just as if a normal read had found the corruption.
   */
  public void verify(StoredFile table) {
    live.get().ifPresent(it -> it.check(engine -> engine.verify(table)));
  }

  /**
   * Verifies the metadata files that list the database's table files. As with {@link #verify}, a
   * corrupt file stops the peer.
   */
  public void verifyManifest() {
    live.get().ifPresent(it -> it.check(StorageEngine::verifyManifest));
  }
}
