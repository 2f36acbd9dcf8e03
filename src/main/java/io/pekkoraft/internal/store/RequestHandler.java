package io.pekkoraft.internal.store;

import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.EntityRequest;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.FindTime;
import io.pekkoraft.internal.store.EventRequest.GroupRead;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.ListIds;
import io.pekkoraft.internal.store.EventRequest.ListNamespaces;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.ProjectionRead;
import io.pekkoraft.internal.store.EventRequest.ProjectionWrite;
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
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.EventRequest.WriterRead;
import io.pekkoraft.internal.store.ImportRequests.ImportHead;
import io.pekkoraft.internal.store.ImportRequests.ImportProjection;
import io.pekkoraft.internal.store.ImportRequests.ImportSlice;
import io.pekkoraft.internal.store.ProjectionRequests.Backfill;
import io.pekkoraft.internal.store.ProjectionRequests.ChangeConsent;
import io.pekkoraft.internal.store.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.store.ProjectionRequests.ClaimSlices;
import io.pekkoraft.internal.store.ProjectionRequests.Clear;
import io.pekkoraft.internal.store.ProjectionRequests.Commit;
import io.pekkoraft.internal.store.ProjectionRequests.EventPlace;
import io.pekkoraft.internal.store.ProjectionRequests.FeedOffset;
import io.pekkoraft.internal.store.ProjectionRequests.FindBacklog;
import io.pekkoraft.internal.store.ProjectionRequests.FindDeletions;
import io.pekkoraft.internal.store.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.store.ProjectionRequests.LocateEvent;
import io.pekkoraft.internal.store.ProjectionRequests.OrderSkip;
import io.pekkoraft.internal.store.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.store.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.store.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.store.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.store.ProjectionRequests.Register;
import io.pekkoraft.internal.store.ProjectionRequests.RollBack;
import io.pekkoraft.internal.store.ProjectionRequests.RowPage;
import io.pekkoraft.internal.store.ProjectionRequests.RowSample;
import io.pekkoraft.internal.store.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.store.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.store.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.store.ProjectionRequests.WatchProjection;
import io.pekkoraft.internal.store.ProjectionRequests.WatchedState;
import io.pekkoraft.internal.store.SweepRequests.Held;
import io.pekkoraft.internal.store.SweepRequests.ReadHeld;
import java.util.List;

/**
 * Serves the {@link EventRequest}s. It has a method for each family of requests, and a nested
 * interface with a method for each kind of that family.
 *
 * <p>This is the visitor pattern. Java 17 can't check that a chain of {@code instanceof} covers a
 * sealed type, but it does check these interfaces. To add a kind, declare its record in one of the
 * families, and follow the compiler's errors: the record needs a method here, and the family's
 * handler needs a rule. Then add the kind to {@code RequestFormat}, whose test fails until you do.
 *
 * @param <T> what the handler makes of a request
 */
public interface RequestHandler<T> {
  T entityRequest(EntityRequest<?> request);

  T projectionWrite(ProjectionWrite<?> request);

  T projectionRead(ProjectionRead<?> request);

  T groupRead(GroupRead<?> request);

  T writerRead(WriterRead<?> request);

  /** Decides each kind of {@link EntityRequest}. */
  interface OfEntity<T> {
    T append(Append request);

    T describe(Describe request);

    T recover(Recover request);

    T replay(Replay request);

    T loadSnapshot(LoadSnapshot request);

    T saveSnapshot(SaveSnapshot request);

    T deleteSnapshots(DeleteSnapshots request);

    T deleteEvents(DeleteEvents request);

    T deleteEntity(DeleteEntity request);

    T prune(Prune request);

    T resetNumbers(ResetNumbers request);

    T inspect(Inspect request);

    T replaceEvent(ReplaceEvent request);

    T purge(Purge request);

    T undelete(Undelete request);

    T sweep(Sweep request);

    T loadState(LoadState request);

    T saveState(SaveState request);

    T deleteState(DeleteState request);

    T importSlice(ImportSlice request);

    T importHead(ImportHead request);
  }

  /** Decides each kind of {@link ProjectionWrite}. */
  interface OfProjectionWrite<T> {
    T register(Register request);

    T claimSlices(ClaimSlices request);

    T commit(Commit request);

    T orderSkip(OrderSkip request);

    T recordGap(RecordGap request);

    T changeConsent(ChangeConsent request);

    T backfill(Backfill request);

    T setPaused(SetPaused request);

    T changeRebuild(ChangeRebuild request);

    T rollBack(RollBack request);

    T clear(Clear request);

    T importProjection(ImportProjection request);
  }

  /** Answers each kind of {@link ProjectionRead}. */
  interface OfProjectionRead {
    ProjectionState readProjection(ReadProjection request);

    WatchedState watchProjection(WatchProjection request);

    List<Skip> readSkips(ReadSkips request);

    RowPage readRows(ReadRows request);

    List<RowPage> scanRows(ScanRows request);

    RowSample sampleRows(SampleRows request);
  }

  /** Answers each kind of {@link GroupRead}. */
  interface OfGroupRead {
    List<IdSummary> listIds(ListIds request);

    List<String> listNamespaces(ListNamespaces request);

    TimeRanges findTime(FindTime request);

    FeedPage fetch(Fetch request);

    List<ProjectionState> listProjections(ListProjections request);

    SourceBacklog findBacklog(FindBacklog request);

    EventPlace locateEvent(LocateEvent request);

    List<FeedOffset> findDeletions(FindDeletions request);
  }

  /** Answers each kind of {@link WriterRead}. */
  interface OfWriterRead {
    GroupProgress watch(Watch request);

    Held readHeld(ReadHeld request);
  }
}
