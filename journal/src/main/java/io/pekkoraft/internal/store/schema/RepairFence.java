package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EventRequest.Fenced;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.replica.ReadHandle;

/**
 * Rejects changes whose sender read the entity before the entity's last <em>repair</em>. A repair
 * is an administrative change of the entity's history, such as replacing an event, deleting the
 * whole entity or resetting its sequence numbers. The check applies to appending events, saving
 * snapshots, deleting data, resetting sequence numbers and replacing events.
 *
 * <p>For example, an operator replaces a faulty event while the entity's actor is running. The
 * actor's state still reflects the old event, so a snapshot of that state would undo the repair,
 * and a new event would contradict it. To prevent this, a repair <em>raises the fence</em> by
 * storing its own offset, which is its position in the order of all writes. A request carries the
 * repair offset that its sender has read, and is normally rejected if the stored offset is higher.
 * A sender that has not read the entity passes {@link Fenced#UNFENCED}, which disables the check.
 *
 * <p>The offset is stored under a separate key rather than in the {@link EntityHead}, because a
 * reset of the sequence numbers can delete that record.
 */
final class RepairFence {
  private RepairFence() {}

  static long repairedAt(Keys keys, ReadHandle handle) {
    return handle.get(keys.repairMark()).map(it -> new RecordInput(it).number()).orElse(0L);
  }

  static boolean isOutdated(Fenced<?> request, ReadHandle handle) {
    return request.repairedAt() < repairedAt(new Keys(request.persistenceId()), handle);
  }

  static void requireCurrent(Fenced<?> request, ReadHandle handle) {
    if (isOutdated(request, handle)) {
      throw new SequenceConflict(
          request.persistenceId()
              + " was repaired or deleted after it was read. Restart its actor, so that it"
              + " recovers, or run the cleanup again.");
    }
  }

  static void raise(Keys keys, MutationBuilder change) {
    raise(keys, change, change.nextOffset());
  }

  /** Raises the fence to an offset that has been assigned to {@code change}. */
  static void raise(Keys keys, MutationBuilder change, long offset) {
    change.put(keys.repairMark(), new RecordOutput().number(offset).toArray());
  }
}
