package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/** One replica's part of a view of the key-value store. */
final class ReplicaView implements StoreView, AutoCloseable {
  private static final int PAGE_BYTES = 256 * 1024;

  private final StorageEngine.View view;
  private final Consumer<StoreException> onFailure;
  private final StoredReplica stored;

  ReplicaView(StorageEngine.View view, String name, Consumer<StoreException> onFailure) {
    this.view = view;
    this.onFailure = onFailure;
    try {
      this.stored =
          get(StoredReplica.CATALOG, StoredReplica.key(name))
              .map(StoredReplica::decode)
              .orElse(StoredReplica.NONE);
    } catch (RuntimeException e) {
      view.close();
      throw e;
    }
  }

  StoredReplica stored() {
    return stored;
  }

  @Override
  public long lastBatch() {
    return stored.lastBatch();
  }

  @Override
  public Optional<byte[]> get(byte[] key) {
    return get(stored.range(), key);
  }

  private Optional<byte[]> get(int range, byte[] key) {
    try {
      return view.get(range, key);
    } catch (StorageEngine.Failure e) {
      throw report(e);
    }
  }

  @Override
  public List<Optional<byte[]>> multiGet(List<byte[]> keys) {
    try {
      return view.multiGet(stored.range(), keys);
    } catch (StorageEngine.Failure e) {
      throw report(e);
    }
  }

  @Override
  public void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
    scan(from, Optional.of(to), visitor);
  }

  @Override
  public boolean tryScan(
      byte[] from, byte[] to, int maxSkipped, BiPredicate<byte[], byte[]> visitor) {
    try {
      return view.tryScan(stored.range(), from, to, maxSkipped, visitor);
    } catch (StorageEngine.Failure e) {
      throw report(e);
    }
  }

  void scan(byte[] from, Optional<byte[]> to, BiPredicate<byte[], byte[]> visitor) {
    try {
      view.scan(stored.range(), from, to, visitor);
    } catch (StorageEngine.Failure e) {
      throw report(e);
    }
  }

  /**
   * @param puts empty after the last key
   * @param nextKey the smallest key that the next page can have
   */
  record Page(Mutations puts, byte[] nextKey) {}

  /** Reads about 256 KiB of keys and values, without displacing cached data. */
  Page page(byte[] from) {
    return page(from, PAGE_BYTES);
  }

  /** The page has at least one key, even if that exceeds {@code maxBytes}. */
  Page page(byte[] from, int maxBytes) {
    var puts = Mutations.builder();
    var last = new byte[][] {from};
    scan(
        from,
        Optional.empty(),
        (key, value) -> {
          last[0] = key;
          return puts.put(key, value).size() < Math.min(maxBytes, PAGE_BYTES);
        });
    return new Page(puts.build(), Arrays.copyOf(last[0], last[0].length + 1));
  }

  /** About 256 KiB of the batches in the {@link CopyBacklog}; empty if it lacks the next one. */
  List<Mutations> keptForCopies(BatchPosition after) {
    try {
      return Backlog.read(view, CopyBacklog.RANGE, after, PAGE_BYTES).batches();
    } catch (StorageEngine.Failure e) {
      throw report(e);
    }
  }

  private StoreException report(StorageEngine.Failure cause) {
    var failure = new StoreException(cause.getMessage(), cause);
    onFailure.accept(failure);
    return failure;
  }

  @Override
  public void close() {
    view.close();
  }
}
