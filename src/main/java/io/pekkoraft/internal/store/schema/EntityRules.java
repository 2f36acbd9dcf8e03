package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.schema.RequestRules.result;

import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Describe;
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
import io.pekkoraft.internal.store.RequestHandler;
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
record EntityRules(String id, EntityHead head, ReadHandle handle, Supplier<DeletionHolds> holds)
    implements RequestHandler.OfEntity<RequestDecision<?>> {
  @Override
  public RequestDecision<?> append(Append request) {
    return EventRules.follows(request, head)
        ? EventRules.appendLarge(request, head)
        : result(EventRules.requireRepetition(request, head, handle));
  }

  @Override
  public RequestDecision<?> describe(Describe request) {
    return result(head.summary(id));
  }

  @Override
  public RequestDecision<?> recover(Recover request) {
    var snapshot = SnapshotRules.load(id, request.criteria(), head, handle);
    var from = snapshot.map(SnapshotRecord::sequenceNr).orElse(0L) + 1;
    var page =
        EventRules.replaySmall(new Replay(id, from, Long.MAX_VALUE, Long.MAX_VALUE), head, handle);
    return result(new LoadedEntity(snapshot, page, RepairFence.repairedAt(new Keys(id), handle)));
  }

  @Override
  public RequestDecision<?> replay(Replay request) {
    return result(EventRules.replay(request, head, handle));
  }

  @Override
  public RequestDecision<?> loadSnapshot(LoadSnapshot request) {
    return result(SnapshotRules.load(id, request.criteria(), head, handle));
  }

  @Override
  public RequestDecision<?> saveSnapshot(SaveSnapshot request) {
    RepairFence.requireCurrent(request, handle);
    return SnapshotRules.save(request, head, handle);
  }

  @Override
  public RequestDecision<?> deleteSnapshots(DeleteSnapshots request) {
    RepairFence.requireCurrent(request, handle);
    return SnapshotRules.delete(request, handle);
  }

  @Override
  public RequestDecision<?> deleteEvents(DeleteEvents request) {
    RepairFence.requireCurrent(request, handle);
    return deletion(holds).ofEvents(request.toSequenceNr());
  }

  @Override
  public RequestDecision<?> deleteEntity(DeleteEntity request) {
    return deletion(holds).ofEntity(request);
  }

  @Override
  public RequestDecision<?> prune(Prune request) {
    return deletion(holds).prune(request);
  }

  @Override
  public RequestDecision<?> resetNumbers(ResetNumbers request) {
    return deletion(holds).reset(request);
  }

  @Override
  public RequestDecision<?> inspect(Inspect request) {
    return result(new EntityInspection(id, head, handle).read(request.events()));
  }

  @Override
  public RequestDecision<?> replaceEvent(ReplaceEvent request) {
    return ReplacementRules.decide(request, head, handle);
  }

  @Override
  public RequestDecision<?> purge(Purge request) {
    return deletion(() -> DeletionHolds.EXPIRED).purge();
  }

  @Override
  public RequestDecision<?> undelete(Undelete request) {
    return Undeletion.decide(request, head, handle);
  }

  @Override
  public RequestDecision<?> sweep(Sweep request) {
    return deletion(() -> request.holds().orElseGet(holds)).resume();
  }

  @Override
  public RequestDecision<?> loadState(LoadState request) {
    return result(DurableStateRules.read(id, head, handle).map(stored -> stored.load(handle)));
  }

  @Override
  public RequestDecision<?> saveState(SaveState request) {
    return DurableStateRules.save(request, head, handle);
  }

  @Override
  public RequestDecision<?> deleteState(DeleteState request) {
    RepairFence.requireCurrent(request, handle);
    return DurableStateRules.save(
        DurableStateRules.tombstone(id, request.revision(), request.writeId()), head, handle);
  }

  @Override
  public RequestDecision<?> importSlice(ImportSlice request) {
    return HistoryImport.decide(request);
  }

  @Override
  public RequestDecision<?> importHead(ImportHead request) {
    return HistoryImport.decide(request, head);
  }

  private DeletionRules deletion(Supplier<DeletionHolds> heldBy) {
    return new DeletionRules(id, head, handle, heldBy);
  }
}
