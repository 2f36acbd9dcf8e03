package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.internal.ops.erasure.ErasureSchedule.Patience;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.Replica;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A checkpoint for which an {@link ErasurePass} must wait, because the checkpoint may contain
 * deleted data. A checkpoint is a point-in-time set of a replica's database files, which a backup
 * reads, or which another node reads to copy the replica.
 *
 * <p>An <em>erasure</em> physically removes deleted data from a node's files, so it cannot finish
 * while such a checkpoint exists. The node starts an erasure on its own, to meet a deadline: the
 * time of the deletion plus the setting {@code erase-within}. An operator or the application can
 * also request an erasure.
 *
 * <p>A checkpoint is deleted if its reader sends no request for a certain time, the <em>lease</em>.
 * For a replica copy, the lease is 15 minutes, because the reading node may be restarting. If that
 * node has instead lost its disk, it never resumes the copy, and the checkpoint normally remains
 * until the lease expires. An operator who has requested an erasure should not have to wait that
 * long, so a requested erasure shortens the lease.
 */
record OldCheckpoint(ErasingNode node, Replica replica, long id) {
  private static final Logger LOG = LoggerFactory.getLogger(NodeErasure.class);

  /** Returns the checkpoints that the replica currently has. */
  static List<OldCheckpoint> allOf(ErasingNode node, Replica replica) {
    return replica.checkpointIds().stream()
        .map(id -> new OldCheckpoint(node, replica, id))
        .toList();
  }

  boolean isGone() {
    return !replica.checkpointIds().contains(id);
  }

  /**
   * Returns the description of this checkpoint, or empty if the checkpoint is still being created,
   * is being deleted, or no longer exists.
   */
  private Optional<Checkpoint> manifest() {
    return replica.checkpoints().stream().filter(it -> it.id() == id).findFirst();
  }

  /**
   * Limits how long the erasure waits for this checkpoint. If {@code patience} says that the
   * erasure's deadline is near (see {@link ErasureSchedule}), the checkpoint is deleted, which
   * aborts the copy or backup that reads it. Otherwise, if the erasure has been requested, the
   * lease of a checkpoint for a replica copy is shortened.
   */
  void endIfDue(Patience patience) {
    if (patience == Patience.NONE && !isGone()) {
      LOG.warn(
          "A replica copy or a backup of {} is aborted and has to start again, because its"
              + " checkpoint contains deleted data whose erasure deadline is near. If this repeats,"
              + " raise pekko-raft.event-store.erase-within.",
          replica.name());
      replica.deleteCheckpoint(id);
    } else if (patience.endsStalledCopies()) {
      // Shorten only the lease of a replica copy, because the lease of a backup is already short.
      manifest()
          .filter(it -> it.purpose() == Checkpoint.Purpose.COPY)
          .ifPresent(it -> node.checkpoints().shortenLease(it, node.schedule().stallTimeout()));
    }
  }

  /** Returns a sentence for the operator that describes what the erasure is waiting for. */
  String activity(Patience patience) {
    var group = replica.group();
    var purpose = manifest().map(Checkpoint::purpose);
    if (purpose.isEmpty()) {
      return "It waits for its disk to create or delete a checkpoint of " + group + ".";
    } else if (purpose.get() != Checkpoint.Purpose.COPY) {
      return "It waits until a backup has read " + group + ", or has stopped reading.";
    }
    return "It waits until another node has copied "
        + group
        + " from this node"
        + node.schedule().describeStall(patience, "that node has read nothing")
        + ".";
  }
}
