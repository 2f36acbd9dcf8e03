package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.schema.RequestRules.result;

import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.EntityRequest;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.Prune;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.EventRequest.Recover;
import io.pekkoraft.internal.store.EventRequest.ReplaceEvent;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.EventRequest.ResetNumbers;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.ImportRequests.ImportHead;
import io.pekkoraft.internal.store.ImportRequests.ImportSlice;
import io.pekkoraft.internal.store.LoadedEntity;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.function.Supplier;

/**
 * Dispatches each kind of request about one entity to the class that has the rules for it. {@link
 * RequestRules} creates an instance for a single request, after reading the entity's head record.
 *
 * @param id the persistence id of the entity
 * @param head the stored head record of the entity, which holds its sequence numbers
 * @param holds a function that returns the {@link DeletionHolds}, which decide which deleted events
 *     must be retained because projections have not processed them yet
 */
record EntityRules(String id, EntityHead head, ReadHandle handle, Supplier<DeletionHolds> holds) {
  RequestDecision<?> decide(EntityRequest<?> request) {
    return switch (request) {
      case Append append -> append(append);
      case Describe _ -> result(head.summary(id));
      case Recover recover -> recover(recover);
      case Replay replay -> result(EventRules.replay(replay, head, handle));
      case LoadSnapshot load -> result(SnapshotRules.load(id, load.criteria(), head, handle));
      case SaveSnapshot save -> saveSnapshot(save);
      case DeleteSnapshots delete -> deleteSnapshots(delete);
      case DeleteEvents delete -> deleteEvents(delete);
      case DeleteEntity delete -> deletion(holds).ofEntity(delete);
      case Prune prune -> deletion(holds).prune(prune);
      case ResetNumbers reset -> deletion(holds).reset(reset);
      case Inspect inspect -> result(new EntityInspection(id, head, handle).read(inspect.events()));
      case ReplaceEvent replace -> ReplacementRules.decide(replace, head, handle);
      case Purge _ -> deletion(() -> DeletionHolds.EXPIRED).purge();
      case Undelete undelete -> Undeletion.decide(undelete, head, handle);
      case Sweep sweep -> deletion(() -> sweep.holds().orElseGet(holds)).resume();
      case LoadState _ ->
          result(DurableStateRules.read(id, head, handle).map(stored -> stored.load(handle)));
      case SaveState save -> DurableStateRules.save(save, head, handle);
      case DeleteState delete -> deleteState(delete);
      case ImportSlice slice -> HistoryImport.decide(slice);
      case ImportHead imported -> HistoryImport.decide(imported, head);
    };
  }

  private RequestDecision<?> append(Append request) {
    if (!EventRules.follows(request, head)) {
      return result(EventRules.requireRepetition(request, head, handle));
    }
    RepairFence.requireCurrent(request, handle);
    return EventRules.appendLarge(request, head);
  }

  private RequestDecision<?> recover(Recover request) {
    var snapshot = SnapshotRules.load(id, request.criteria(), head, handle);
    var from = snapshot.map(SnapshotRecord::sequenceNr).orElse(0L) + 1;
    var page =
        EventRules.replaySmall(new Replay(id, from, Long.MAX_VALUE, Long.MAX_VALUE), head, handle);
    return result(new LoadedEntity(snapshot, page, RepairFence.repairedAt(new Keys(id), handle)));
  }

  private RequestDecision<?> saveSnapshot(SaveSnapshot request) {
    RepairFence.requireCurrent(request, handle);
    return SnapshotRules.save(request, head, handle);
  }

  private RequestDecision<?> deleteSnapshots(DeleteSnapshots request) {
    RepairFence.requireCurrent(request, handle);
    return SnapshotRules.delete(request, handle);
  }

  private RequestDecision<?> deleteEvents(DeleteEvents request) {
    RepairFence.requireCurrent(request, handle);
    return deletion(holds).ofEvents(request.toSequenceNr());
  }

  private RequestDecision<?> deleteState(DeleteState request) {
    RepairFence.requireCurrent(request, handle);
    return DurableStateRules.save(
        DurableStateRules.tombstone(id, request.revision(), request.writeId()), head, handle);
  }

  private DeletionRules deletion(Supplier<DeletionHolds> heldBy) {
    return new DeletionRules(id, head, handle, heldBy);
  }
}
