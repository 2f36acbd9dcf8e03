package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.eventstore.EventRequest.Fenced;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.replica.StoreView;

/**
 * Refuses snapshots, deletions and replacements whose sender has read the entity before its last
 * repair or reset. The offset of that repair has a key of its own, because a reset removes the
 * head.
 */
final class RepairFence {
  private RepairFence() {}

  static long repairedAt(Keys keys, StoreView view) {
    return view.get(keys.repairMark()).map(it -> new RecordInput(it).number()).orElse(0L);
  }

  static boolean isOutdated(Fenced<?> request, StoreView view) {
    return request.repairedAt() < repairedAt(new Keys(request.persistenceId()), view);
  }

  static void requireCurrent(Fenced<?> request, StoreView view) {
    if (isOutdated(request, view)) {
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
