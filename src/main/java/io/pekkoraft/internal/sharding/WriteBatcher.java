package io.pekkoraft.internal.sharding;

import io.pekkoraft.internal.sharding.GroupCommand.Write;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Collects the writes of a group's entities into batches. A batch is one Raft command, so its
 * writes share the work of proposing, decoding and answering that command. Not thread-safe.
 *
 * @param <R> identifies the request that waits for the result of a write
 */
final class WriteBatcher<R> {
  /**
   * The maximum size of a batch with several writes, in bytes. Larger batches would save little
   * more work. They would also let the log use much more memory, because some of its limits, such
   * as {@code snapshots.max-entries}, count entries and not bytes.
   */
  static final int MAX_BYTES = 8 * 1024;

  private final int maxBytes;
  private final BiConsumer<List<Write>, List<R>> propose;
  private List<Write> writes = new ArrayList<>();
  private List<R> requests = new ArrayList<>();
  private long bytes = GroupCommandSerializer.MAX_BATCH_OVERHEAD;

  /**
   * @param maxCommandBytes the maximum size of a Raft command. A write that may exceed this size is
   *     proposed alone, so that its refusal does not affect other writes
   * @param propose receives each batch, with the requests in the order of the writes
   */
  WriteBatcher(int maxCommandBytes, BiConsumer<List<Write>, List<R>> propose) {
    this.maxBytes = Math.min(MAX_BYTES, maxCommandBytes);
    this.propose = propose;
  }

  boolean isEmpty() {
    return writes.isEmpty();
  }

  /** Adds a write. If it does not fit into the current batch, that batch is proposed first. */
  void add(Write write, R request) {
    var size = GroupCommandSerializer.maxSizeInBatch(write);
    if (bytes + size > maxBytes) {
      flush();
    }
    writes.add(write);
    requests.add(request);
    bytes += size;
  }

  /** Proposes the current batch, unless it is empty. */
  void flush() {
    if (isEmpty()) {
      return;
    }
    propose.accept(writes, requests);
    writes = new ArrayList<>();
    requests = new ArrayList<>();
    bytes = GroupCommandSerializer.MAX_BATCH_OVERHEAD;
  }
}
