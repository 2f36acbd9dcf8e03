package io.pekkoraft.internal.eventstore;

import io.pekkoraft.internal.common.util.Bytes;
import java.util.ArrayList;
import java.util.List;

/**
 * The next part of the copy of an old group.
 *
 * @param steps to be applied in their order
 * @param hasCaughtUp whether the last step reaches all keys and batches that the replica had
 * @param isLost whether the position can't be continued, because its batches are no longer kept or
 *     belong to another history. There are no steps then
 * @param gainedBytes by how much the part gains on the writes; only this much is throttled
 * @param percent an estimate of the group's data that is copied after this part
 * @param floor if the last step is sealed: the highest offset that the group has assigned or
 *     promised
 */
public record Exported(
    List<Step> steps,
    boolean hasCaughtUp,
    boolean isLost,
    int gainedBytes,
    int percent,
    long floor) {

  /**
   * @param changes serialized mutations
   */
  public record Step(Bytes changes, CopyPosition to) {}

  /** The bytes of all changes. */
  public int size() {
    return steps.stream().mapToInt(step -> step.changes().size()).sum();
  }

  /** Where the copy is after this part, which was read after {@code from}. */
  public CopyPosition end(CopyPosition from) {
    return steps.isEmpty() ? from : steps.get(steps.size() - 1).to();
  }

  /** Marks the end of a sealed group, if this part reaches it. */
  public Exported sealedAt(long step, long lastBatch, long highestOffset) {
    if (!hasCaughtUp || steps.get(steps.size() - 1).to().batch() != lastBatch) {
      return this;
    }
    var all = new ArrayList<>(steps);
    var last = all.remove(all.size() - 1);
    all.add(new Step(last.changes(), last.to().sealedAt(step)));
    return new Exported(all, true, false, gainedBytes, percent, highestOffset);
  }
}
