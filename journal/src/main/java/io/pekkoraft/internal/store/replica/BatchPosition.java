package io.pekkoraft.internal.store.replica;

import java.util.List;

/**
 * A position in the sequence of batches that an event group (a Raft group that stores a share of
 * the entities) has applied to its data. A batch is an atomic set of puts and deletes. The position
 * includes a running hash, so it identifies the whole history up to the batch and not just the
 * batch's number. Replica copies, backups and the archive (the continuous backup) use positions to
 * check that further batches continue the data that they already have.
 *
 * @param group the numeric value of the group's id
 * @param batch the number of the last included batch, or 0 before the first batch
 * @param digest the running hash of all batches up to and including {@code batch}, as in {@link
 *     Fence#digest}
 */
public record BatchPosition(long group, long batch, long digest) {
  public static BatchPosition of(long group, Fence fence) {
    return new BatchPosition(group, fence.lastBatch(), fence.digest());
  }

  /**
   * Returns this position, with the group id replaced by {@code id} if the position is before the
   * first batch. A replica stores the id of its group only with its first batch, so the stored
   * position of an empty replica has no id.
   */
  public BatchPosition orStartOf(long id) {
    return batch == 0 ? new BatchPosition(id, batch, digest) : this;
  }

  public BatchPosition after(List<Mutations> batches) {
    var next = digest;
    for (var each : batches) {
      next = Fence.digestAfter(next, each);
    }
    return new BatchPosition(group, batch + batches.size(), next);
  }
}
