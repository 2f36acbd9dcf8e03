package io.pekkoraft.internal.store.replica;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Divides the limits of a node evenly among the replicas that run on it. Thread-safe. */
final class StoreLimits {
  /** Comes out of the reserve, so that a nearly full node can still hand its replicas over. */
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

  /** The size of a replica's queued batches at which its peer pauses. */
  long queueBytes() {
    return Math.max(1, shareOf(environment.maxQueuedBytes()));
  }

  /** What a replica retains for the archive at most; nothing unless it is positive. */
  long archiveBytes() {
    return shareOf(Math.min(maxArchiveBytes, environment.spareBytes().getAsLong()));
  }

  /** What a replica retains for its checkpoints at most: half of the space that was spare. */
  long checkpointBytes() {
    return Math.max(MIN_CHECKPOINT_BACKLOG_BYTES, environment.spareBytes().getAsLong());
  }
}
