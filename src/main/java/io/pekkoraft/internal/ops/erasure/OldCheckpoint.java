package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.internal.ops.erasure.ErasureSchedule.Patience;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.Replica;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A checkpoint that may hold deleted data, so that an erasure has to wait for its end.
 *
 * <p>The checkpoint of a copy has a lease of 15 minutes, because its reader may be restarting. If
 * that reader has lost its disk instead, nobody closes the checkpoint. An operator who has
 * requested an erasure should not wait for that lease, so such an erasure shortens it.
 */
record OldCheckpoint(ErasingNode node, Replica replica, long id) {
  private static final Logger LOG = LoggerFactory.getLogger(NodeErasure.class);

  /** The checkpoints that a replica has now. */
  static List<OldCheckpoint> allOf(ErasingNode node, Replica replica) {
    return replica.checkpointIds().stream()
        .map(id -> new OldCheckpoint(node, replica, id))
        .toList();
  }

  boolean isGone() {
    return !replica.checkpointIds().contains(id);
  }

  /** Empty while the checkpoint is being created or deleted. */
  private Optional<Checkpoint> manifest() {
    return replica.checkpoints().stream().filter(it -> it.id() == id).findFirst();
  }

  /** Deletes the checkpoint, or shortens its lease, if the erasure no longer waits for it. */
  void endIfDue(Patience patience) {
    if (patience == Patience.NONE && !isGone()) {
      LOG.warn(
          "A copy or a backup of {} has to begin again, because it holds deleted data whose"
              + " deadline is near. If this repeats, raise pekko-raft.event-store.erase-within.",
          replica.name());
      replica.deleteCheckpoint(id);
    } else if (patience.endsStalledCopies()) {
      // A backup has a short lease anyway.
      manifest()
          .filter(it -> it.purpose() == Checkpoint.Purpose.COPY)
          .ifPresent(it -> node.checkpoints().shortenLease(it, node.schedule().stallTimeout()));
    }
  }

  /** A sentence for the operator that says what the erasure waits for, and until when. */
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
