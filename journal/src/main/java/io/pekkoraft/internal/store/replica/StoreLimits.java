package io.pekkoraft.internal.store.replica;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Computes the memory and disk space limits of each replica on a node. The node's limits for queued
 * batches and for batches that are retained for the archive are divided evenly among the replicas
 * that run on the node.
 *
 * <p>A batch is an atomic set of puts and deletes, and is queued until it has been written to the
 * replica's database. A replica retains written batches for two purposes. The archive (the
 * continuous backup) needs them until it has stored them. The receiver of a {@link Checkpoint} (a
 * copy of the database's files) needs them to catch up with the writes made since that checkpoint.
 *
 * <p>The <em>spare</em> disk space is the free space above the setting {@code min-free-space}. This
 * class is thread-safe.
 */
final class StoreLimits {
  /**
   * The number of bytes of batches that a replica may retain for its checkpoints even if the disk
   * has no spare space. This space is taken from the disk's reserve ({@code min-free-space}), so
   * that the replicas of a nearly full node can still be copied to other nodes.
   */
  private static final long MIN_CHECKPOINT_BACKLOG_BYTES = 64 << 20;

  private final NodeStore.Environment environment;
  private final Set<String> replicas = ConcurrentHashMap.newKeySet();
  private volatile long maxArchiveBytes;

  StoreLimits(NodeStore.Environment environment) {
    this.environment = environment;
  }

  void add(String replica) {
    replicas.add(replica);
  }

  void remove(String replica) {
    replicas.remove(replica);
  }

  void keepForArchive(long maxBytes) {
    maxArchiveBytes = maxBytes;
  }

  private long shareOf(long bytes) {
    return bytes / Math.max(1, replicas.size());
  }

  /**
   * Returns the size, in bytes, at which a replica's queue of batches is full. The batches result
   * from applying the entries of the replica's Raft log, so applying pauses while the queue is
   * full.
   */
  long queueBytes() {
    return Math.max(1, shareOf(environment.maxQueuedBytes()));
  }

  /**
   * Returns the maximum size, in bytes, of the batches that a replica retains for the archive. If
   * the result is zero or negative, the replica retains no batches for the archive.
   */
  long archiveBytes() {
    return shareOf(Math.min(maxArchiveBytes, environment.spareBytes().getAsLong()));
  }

  /**
   * Returns the maximum size, in bytes, of the batches that a replica retains for its checkpoints.
   * The limit is the current spare disk space, but at least {@link #MIN_CHECKPOINT_BACKLOG_BYTES}.
   * The spare space shrinks as the retained batches grow, so the limit is normally reached when
   * they use about half of the space that was originally spare.
   */
  long checkpointBytes() {
    return Math.max(MIN_CHECKPOINT_BACKLOG_BYTES, environment.spareBytes().getAsLong());
  }
}
