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
 * Measures and verifies the files of a replica's live database, while its writes go on.
 * Thread-safe. The methods block, and throw a {@link StoreException} if the disk fails.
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

  /** About how many bytes of the disk the data takes. */
  public long diskBytes() {
    return inspect(engine -> engine.estimateSize(DATA)).orElse(0L);
  }

  /** See {@link StorageEngine#size}. */
  public StorageEngine.Size size() {
    return inspect(StorageEngine::size).orElse(new StorageEngine.Size(0, 0, 0));
  }

  /** The oldest first. */
  public List<StoredFile> tables() {
    return inspect(StorageEngine::tables).orElse(List.of());
  }

  /** Reads raw bytes of a table, past the cache. Fails if a compaction has deleted it. */
  public Bytes readTable(String name, long offset, int maxBytes) {
    return live.get()
        .map(it -> it.directory.resolve(name))
        .map(table -> StoreException.translating(() -> files.read(table, offset, maxBytes)))
        .orElse(Bytes.EMPTY);
  }

  /** Reads a table if the live database has it. Damage stops the peer, as when a read finds it. */
  public void verify(StoredFile table) {
    live.get().ifPresent(it -> it.check(engine -> engine.verify(table)));
  }

  /** Like {@link #verify}, for the files that list the tables. */
  public void verifyManifest() {
    live.get().ifPresent(it -> it.check(StorageEngine::verifyManifest));
  }
}
