package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/** One replica's part of a view of the key-value store. */
final class ReplicaView implements StoreView, AutoCloseable {

  private final StorageEngine.View view;
  private final Consumer<StoreException> onFailure;
  private final StoredReplica stored;

  ReplicaView(StorageEngine.View view, String name, Consumer<StoreException> onFailure) {
    this.view = view;
    this.onFailure = onFailure;
    try {
      // From the view itself, so that the range and the last batch belong to the same moment.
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
  public void scanBackward(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
    try {
      view.scanBackward(stored.range(), from, to, visitor);
    } catch (StorageEngine.Failure e) {
      throw report(e);
    }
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

  /** About one page of the batches in the {@link CopyBacklog}; empty if it lacks the next one. */
  List<Mutations> keptForCopies(BatchPosition after) {
    try {
      return Backlog.read(view, CopyBacklog.RANGE, after, PinnedView.PAGE_BYTES).batches();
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
