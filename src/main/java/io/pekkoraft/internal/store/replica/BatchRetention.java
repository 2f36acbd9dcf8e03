package io.pekkoraft.internal.store.replica;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which batches stay in the {@link RetainedBatches} of a replica: those that the archive
 * lacks, and those after its oldest checkpoint. A reader that is so far behind that it could fill
 * the disk is given up, and must start again from a new checkpoint. Not thread-safe.
 */
final class BatchRetention {
  private static final Logger LOG = LoggerFactory.getLogger(NodeStore.class);
  private static final long ALL = Long.MAX_VALUE;

  private final String replica;
  private final StoreLimits limits;
  private final HeldCheckpoints checkpoints;

  private long archivedThrough;

  BatchRetention(String replica, StoreLimits limits, HeldCheckpoints checkpoints) {
    this.replica = replica;
    this.limits = limits;
    this.checkpoints = checkpoints;
  }

  void archived(long batch) {
    archivedThrough = batch;
  }

  /** Whether new batches must be kept. */
  boolean hasReaders() {
    return checkpoints.retainedAfter().isPresent() || limits.archiveBytes() > 0;
  }

  /** The last batch that no reader needs. */
  long unneededThrough() {
    var forArchive = limits.archiveBytes() > 0 ? archivedThrough : ALL;
    return Math.min(forArchive, checkpoints.retainedAfter().orElse(ALL));
  }

  /** Gives up the readers that have too much waiting for them, and returns whether it has. */
  boolean giveUpIfTooLarge(RetainedBatches backlog, long lastBatch) {
    if (checkpoints.retainedAfter().isPresent() && backlog.bytes() > limits.checkpointBytes()) {
      LOG.warn(
          "The batches that {} keeps for copies and backups have taken half of the spare disk"
              + " space, so it drops them, and these may begin again. Check that their receivers"
              + " run and keep up with the writes, or enlarge the disk.",
          replica);
      checkpoints.stopRetaining();
      return true;
    }
    // What only a checkpoint needs does not count against the archive.
    var isAllUnarchived = backlog.bytes() > 0 && !backlog.hasAnyThrough(archivedThrough);
    if (isAllUnarchived && backlog.bytes() > limits.archiveBytes()) {
      archivedThrough = lastBatch;
      return true;
    }
    return false;
  }
}
