package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EventRequest.ReplaceEvent;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.replica.ReadHandle;
import org.apache.pekko.Done;

/**
 * The rules for replacing the payload of one stored event, which an operator does to repair an
 * entity. The event keeps its sequence number and its offset.
 *
 * <p>If the request asks for it, the snapshots that include the event are deleted as well. That may
 * need several Raft commands, so the snapshots are deleted first, and the event is replaced last.
 * An interrupted request therefore does not leave the new event together with a snapshot that was
 * computed from the old event.
 */
final class ReplacementRules {
  private ReplacementRules() {}

  static RequestDecision<?> decide(ReplaceEvent request, EntityHead head, ReadHandle handle) {
    var keys = new Keys(request.persistenceId());
    var old =
        EventRules.find(keys, request.sequenceNr(), head, handle)
            .orElseThrow(() -> conflict(request, "it does not exist"));
    var payload = old.load(handle).payload();
    // The event already has the new payload, as after an earlier attempt whose reply was lost.
    if (payload.equals(request.payload())) {
      return change -> Done.done();
    }
    if (!payload.sha256().equals(request.expectedSha256())) {
      throw conflict(request, "its payload has changed since it was read");
    }
    if (RepairFence.isOutdated(request, handle)) {
      throw conflict(request, "its entity was repaired or reset after it was read");
    }
    var snapshots = new KeysToDelete();
    if (request.dropsSnapshots()) {
      SnapshotRules.collect(
          keys, SnapshotCriteria.between(request.sequenceNr(), Long.MAX_VALUE), handle, snapshots);
    }
    if (!snapshots.isEmpty() && head.deletedTo() >= request.firstEvent()) {
      throw conflict(
          request,
          "events of its entity were deleted meanwhile, so the entity's snapshots may be needed for"
              + " recovery and can't be deleted");
    }
    if (!snapshots.isEmpty()
        && request
            .keptSnapshot()
            .filter(it -> handle.get(keys.snapshot(it)).isEmpty())
            .isPresent()) {
      throw conflict(request, "the snapshot before it was deleted meanwhile");
    }
    return change -> {
      if (snapshots.isEmpty()) {
        replace(keys, old, request.payload(), change);
      } else {
        snapshots.deleteIn(change);
        change.followWith(MutationBuilder.FollowUp.REPEAT);
      }
      return Done.done();
    };
  }

  private static void replace(
      Keys keys, EventRules.Stored old, Payload payload, MutationBuilder change) {
    var key = keys.event(old.event().sequenceNr());
    // Delete the key before overwriting it, because the store schedules the erasure of old bytes
    // from its files only for deleted keys, not for overwritten keys.
    change.delete(key);
    old.blob().ifPresent(blob -> blob.pieceKeys().forEach(change::delete));
    var event = old.event().withPayload(payload);
    change.put(
        key,
        EventRules.Stored.of(old.offset(), event, old.skipped(), change.putBlob(keys, payload))
            .encode());
    change.put(keys.replacementMark(), new RecordOutput().number(change.nextOffset()).toArray());
    RepairFence.raise(keys, change);
  }

  /**
   * Returns the offset (the position in the order of all writes) of the last write that replaced
   * the payload of one of the entity's events, or 0 if there was no such write. This offset is kept
   * even after the entity has been deleted or its sequence numbers have been reset. When a deleted
   * entity is brought back from a backup, the offset shows whether the backup predates the
   * replacement, and could therefore bring back the old payload.
   */
  static long lastOffset(Keys keys, ReadHandle handle) {
    return handle.get(keys.replacementMark()).map(it -> new RecordInput(it).number()).orElse(0L);
  }

  private static SequenceConflict conflict(ReplaceEvent request, String reason) {
    return new SequenceConflict(
        "Event "
            + request.sequenceNr()
            + " was not replaced: "
            + reason
            + ". Read the event again before you retry.");
  }
}
