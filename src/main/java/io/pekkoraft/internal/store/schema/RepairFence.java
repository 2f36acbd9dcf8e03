package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EventRequest.Fenced;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.replica.ReadHandle;

/**
 * Refuses snapshots, deletions and replacements whose sender has read the entity before its last
 * repair or reset. The offset of that repair has a key of its own, because a reset removes the
 * head.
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
    change.put(keys.repairMark(), new RecordOutput().number(change.nextOffset()).toArray());
  }
}
