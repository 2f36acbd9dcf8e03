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
import io.pekkoraft.internal.store.EventRequest.ProjectionRequest;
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
import io.pekkoraft.internal.store.FeedRequests.EventPlace;
import io.pekkoraft.internal.store.FeedRequests.FindBacklog;
import io.pekkoraft.internal.store.FeedRequests.FindDeletions;
import io.pekkoraft.internal.store.FeedRequests.FindSharedRemoval;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.FeedRequests.SweptEvent;
import io.pekkoraft.internal.store.ImportRequests.ImportHead;
import io.pekkoraft.internal.store.ImportRequests.ImportSlice;
import io.pekkoraft.internal.store.SweepRequests.Held;
import io.pekkoraft.internal.store.SweepRequests.ReadHeld;
import io.pekkoraft.internal.store.WaitRequests.WatchWaits;
import java.util.List;

/**
 * A visitor for {@link EventRequest}s. The code that serves the requests of the event store
 * implements it. The requests are divided into four families, and this interface has one method for
 * each family. Three families have a nested interface here, with one method for each kind of
 * request in the family. The visitors for the fourth family, {@link ProjectionRequest}, are in
 * {@code ProjectionRequestHandler}, because projections are built on top of the store.
 *
 * <p>With the visitor pattern, the compiler checks that a handler covers every kind of request in
 * its family. To add a kind of request to one of the three families, declare its record and follow
 * the compiler errors: the record needs a method here, and the family's handler needs an
 * implementation of that method. Then add the kind to {@code RequestFormat}, whose test fails until
 * you do.
 *
 * @param <T> the type of the result that the handler produces for a request
 */
public interface RequestHandler<T> {
  T entityRequest(EntityRequest<?> request);

  T projectionRequest(ProjectionRequest<?> request);

  T groupRead(GroupRead<?> request);

  T writerRead(WriterRead<?> request);

  /** A visitor with one method for each kind of {@link EntityRequest}. */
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

  /**
   * A visitor with one method for each kind of {@link GroupRead}, which reads the stored data of an
   * event group (a Raft group that stores a share of the entities).
   */
  interface OfGroupRead {
    List<IdSummary> listIds(ListIds request);

    List<String> listNamespaces(ListNamespaces request);

    TimeRanges findTime(FindTime request);

    FeedPage fetch(Fetch request);

    SourceBacklog findBacklog(FindBacklog request);

    EventPlace locateEvent(LocateEvent request);

    List<SweptEvent> findDeletions(FindDeletions request);

    boolean findSharedRemoval(FindSharedRemoval request);
  }

  /**
   * A visitor with one method for each kind of {@link WriterRead}, which the group's writer (the
   * actor that serves requests on the leader's node) answers mainly from its memory.
   */
  interface OfWriterRead {
    GroupProgress watch(Watch request);

    Held readHeld(ReadHeld request);

    boolean watchWaits(WatchWaits request);
  }
}
