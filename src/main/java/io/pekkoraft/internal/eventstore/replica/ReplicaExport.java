package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Bytes;

/**
 * The data of a replica after one batch, to be read once from its first key to its last. Until it
 * is closed, the store keeps the values that later batches replace. Thread-safe.
 */
public final class ReplicaExport implements AutoCloseable {
  private final ReplicaView view;
  private byte[] nextKey = new byte[0];

  ReplicaExport(ReplicaView view) {
    this.view = view;
  }

  /** All keys before this one have been read. */
  public synchronized Bytes nextKey() {
    return Bytes.wrap(nextKey);
  }

  public long lastBatch() {
    return view.lastBatch();
  }

  /**
   * The next keys with their values; empty after the last key. Blocks.
   *
   * @throws StoreException if the disk fails
   */
  public synchronized Mutations nextPage() {
    var page = view.page(nextKey);
    nextKey = page.nextKey();
    return page.puts();
  }

  @Override
  public synchronized void close() {
    view.close();
  }
}
