package io.pekkoraft.internal.eventstore;

import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteState;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.EventRequest.EntityRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.EventRequest.FindTime;
import io.pekkoraft.internal.eventstore.EventRequest.GroupRead;
import io.pekkoraft.internal.eventstore.EventRequest.Inspect;
import io.pekkoraft.internal.eventstore.EventRequest.ListIds;
import io.pekkoraft.internal.eventstore.EventRequest.ListNamespaces;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.ProjectionRead;
import io.pekkoraft.internal.eventstore.EventRequest.ProjectionWrite;
import io.pekkoraft.internal.eventstore.EventRequest.Prune;
import io.pekkoraft.internal.eventstore.EventRequest.Purge;
import io.pekkoraft.internal.eventstore.EventRequest.Recover;
import io.pekkoraft.internal.eventstore.EventRequest.ReplaceEvent;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.EventRequest.ResetNumbers;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.EventRequest.Sweep;
import io.pekkoraft.internal.eventstore.EventRequest.Undelete;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.EventRequest.WriterRead;
import io.pekkoraft.internal.eventstore.ImportRequests.ImportHead;
import io.pekkoraft.internal.eventstore.ImportRequests.ImportProjection;
import io.pekkoraft.internal.eventstore.ImportRequests.ImportSlice;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Backfill;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ChangeConsent;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ClaimSlices;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Clear;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Commit;
import io.pekkoraft.internal.eventstore.ProjectionRequests.EventPlace;
import io.pekkoraft.internal.eventstore.ProjectionRequests.FeedOffset;
import io.pekkoraft.internal.eventstore.ProjectionRequests.FindBacklog;
import io.pekkoraft.internal.eventstore.ProjectionRequests.FindDeletions;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.eventstore.ProjectionRequests.LocateEvent;
import io.pekkoraft.internal.eventstore.ProjectionRequests.OrderSkip;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.eventstore.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Register;
import io.pekkoraft.internal.eventstore.ProjectionRequests.RollBack;
import io.pekkoraft.internal.eventstore.ProjectionRequests.RowPage;
import io.pekkoraft.internal.eventstore.ProjectionRequests.RowSample;
import io.pekkoraft.internal.eventstore.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.eventstore.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.eventstore.ProjectionRequests.WatchProjection;
import io.pekkoraft.internal.eventstore.ProjectionRequests.WatchedState;
import io.pekkoraft.internal.eventstore.SweepRequests.Held;
import io.pekkoraft.internal.eventstore.SweepRequests.ReadHeld;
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
