package io.pekkoraft.internal.store.replica;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which batches a replica keeps in its {@link RetainedBatches}. A batch is an atomic set of
 * puts and deletes that the group has committed. Two kinds of readers need these batches. The
 * archive (the continuous backup) needs the batches that have not been archived yet, and the
 * receiver of a {@link Checkpoint} (a copy of the database's files as of one batch) needs the
 * batches that were written after the checkpoint.
 *
 * <p>If a reader falls so far behind that its batches could fill the disk, the replica stops
 * retaining them. That reader may then have to start again from a new checkpoint. This class is not
 * thread-safe.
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

  /** Returns true if new batches must be retained, either for a checkpoint or for the archive. */
  boolean hasReaders() {
    return checkpoints.retainedAfter().isPresent() || limits.archiveBytes() > 0;
  }

  /**
   * Returns the number of the last batch that neither the archive nor a checkpoint needs. Returns
   * {@code Long.MAX_VALUE} if the replica is not retaining batches for the archive or for any
   * checkpoint (see {@link #hasReaders}).
   */
  long unneededThrough() {
    var forArchive = limits.archiveBytes() > 0 ? archivedThrough : ALL;
    return Math.min(forArchive, checkpoints.retainedAfter().orElse(ALL));
  }

  /**
   * Stops retaining the existing batches for the checkpoints if the retained batches exceed the
   * limit for checkpoints. Otherwise, this method stops retaining them for the archive if they
   * exceed the archive's limit and none of them counts as archived. Returns true in either case,
   * and the caller should then delete the batches that are no longer needed.
   */
  boolean giveUpIfTooLarge(RetainedBatches backlog, long lastBatch) {
    if (checkpoints.retainedAfter().isPresent() && backlog.bytes() > limits.checkpointBytes()) {
      LOG.warn(
          "The writes that replica {} retains for backups and for copies to other nodes take up"
              + " half of the spare disk space. The replica discards these retained writes, so the"
              + " running backups and copies may have to restart. Check that the backups and copies"
              + " keep up with the write rate, or enlarge the disk.",
          replica);
      checkpoints.stopRetaining();
      return true;
    }
    // The backlog may also contain archived batches, which are retained only for a checkpoint and
    // must not count against the archive's limit. Its size is therefore compared with that limit
    // only if it contains no archived batch.
    var isAllUnarchived = backlog.bytes() > 0 && !backlog.hasAnyThrough(archivedThrough);
    if (isAllUnarchived && backlog.bytes() > limits.archiveBytes()) {
      archivedThrough = lastBatch;
      return true;
    }
    return false;
  }
}
