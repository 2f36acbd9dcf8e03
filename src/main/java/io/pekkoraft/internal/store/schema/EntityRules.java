package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.schema.RequestRules.result;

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
import io.pekkoraft.internal.store.Holds;
import io.pekkoraft.internal.store.ImportRequests.ImportHead;
import io.pekkoraft.internal.store.ImportRequests.ImportSlice;
import io.pekkoraft.internal.store.Loaded;
import io.pekkoraft.internal.store.RequestHandler;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.function.Supplier;

/**
 * Finds the rule for each kind of request about one entity.
 *
 * @param holds reads how far the projections hold deletions back
 */
record EntityRules(String id, Head head, ReadHandle handle, Supplier<Holds> holds)
    implements RequestHandler.OfEntity<Decision<?>> {
  @Override
  public Decision<?> append(Append request) {
    return Events.follows(request, head)
        ? Events.appendLarge(request, head)
        : result(Events.requireRepetition(request, head, handle));
  }

  @Override
  public Decision<?> describe(Describe request) {
    return result(head.summary(id));
  }

  @Override
  public Decision<?> recover(Recover request) {
    var snapshot = Snapshots.load(id, request.criteria(), head, handle);
    var from = snapshot.map(SnapshotRecord::sequenceNr).orElse(0L) + 1;
    var page =
        Events.replaySmall(new Replay(id, from, Long.MAX_VALUE, Long.MAX_VALUE), head, handle);
    return result(new Loaded(snapshot, page, RepairFence.repairedAt(new Keys(id), handle)));
  }

  @Override
  public Decision<?> replay(Replay request) {
    return result(Events.replay(request, head, handle));
  }

  @Override
  public Decision<?> loadSnapshot(LoadSnapshot request) {
    return result(Snapshots.load(id, request.criteria(), head, handle));
  }

  @Override
  public Decision<?> saveSnapshot(SaveSnapshot request) {
    RepairFence.requireCurrent(request, handle);
    return Snapshots.save(request, head, handle);
  }

  @Override
  public Decision<?> deleteSnapshots(DeleteSnapshots request) {
    RepairFence.requireCurrent(request, handle);
    return Snapshots.delete(request, handle);
  }

  @Override
  public Decision<?> deleteEvents(DeleteEvents request) {
    RepairFence.requireCurrent(request, handle);
    return deletion(holds).ofEvents(request.toSequenceNr());
  }

  @Override
  public Decision<?> deleteEntity(DeleteEntity request) {
    return deletion(holds).ofEntity(request);
  }

  @Override
  public Decision<?> prune(Prune request) {
    return deletion(holds).prune(request);
  }

  @Override
  public Decision<?> resetNumbers(ResetNumbers request) {
    return deletion(holds).reset(request);
  }

  @Override
  public Decision<?> inspect(Inspect request) {
    return result(new Inspection(id, head, handle).read(request.events()));
  }

  @Override
  public Decision<?> replaceEvent(ReplaceEvent request) {
    return Replacement.decide(request, head, handle);
  }

  @Override
  public Decision<?> purge(Purge request) {
    return deletion(() -> Holds.EXPIRED).purge();
  }

  @Override
  public Decision<?> undelete(Undelete request) {
    return Undeletion.decide(request, head, handle);
  }

  @Override
  public Decision<?> sweep(Sweep request) {
    return deletion(() -> request.holds().orElseGet(holds)).resume();
  }

  @Override
  public Decision<?> loadState(LoadState request) {
    return result(States.read(id, head, handle).map(stored -> stored.load(handle)));
  }

  @Override
  public Decision<?> saveState(SaveState request) {
    return States.save(request, head, handle);
  }

  @Override
  public Decision<?> deleteState(DeleteState request) {
    RepairFence.requireCurrent(request, handle);
    return States.save(States.tombstone(id, request.revision(), request.writeId()), head, handle);
  }

  @Override
  public Decision<?> importSlice(ImportSlice request) {
    return Imports.decide(request);
  }

  @Override
  public Decision<?> importHead(ImportHead request) {
    return Imports.decide(request, head);
  }

  private Deletion deletion(Supplier<Holds> heldBy) {
    return new Deletion(id, head, handle, heldBy);
  }
}
