package io.pekkoraft.internal.store.replica;

import java.util.List;

/**
 * Identifies the history of a group up to a batch.
 *
 * @param group the value of the group's id
 * @param digest that of the {@link Fence} after the batch
 */
public record BatchPosition(long group, long batch, long digest) {
  public static BatchPosition of(long group, Fence fence) {
    return new BatchPosition(group, fence.lastBatch(), fence.digest());
  }

  /** A replica stores the id of its group only with its first batch. This adds it before that. */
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
