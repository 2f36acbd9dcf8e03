package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.FindTime;
import io.pekkoraft.internal.store.EventRequest.GroupRead;
import io.pekkoraft.internal.store.EventRequest.ListIds;
import io.pekkoraft.internal.store.EventRequest.ListNamespaces;
import io.pekkoraft.internal.store.FeedRequests.EventPlace;
import io.pekkoraft.internal.store.FeedRequests.FindBacklog;
import io.pekkoraft.internal.store.FeedRequests.FindDeletions;
import io.pekkoraft.internal.store.FeedRequests.FindSharedRemoval;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.FeedRequests.SweptEvent;
import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.SourceBacklog;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;

/**
 * Answers the {@link GroupRead} requests, which read stored data of an event group, for example to
 * list persistence ids or to fetch a page for a query. An event group is a Raft group that stores a
 * share of the event store's entities.
 */
public record GroupReads(ReadHandle handle) {
  Object answer(GroupRead<?> request) {
    return switch (request) {
      case ListIds list -> list.asResult(listIds(list));
      case ListNamespaces list -> list.asResult(NamespaceScan.read(list, handle));
      case FindTime find -> find.asResult(TimeSearch.read(find, handle));
      case Fetch fetch -> fetch.asResult(FeedScan.read(fetch, handle));
      case FindBacklog find -> find.asResult(findBacklog(find));
      case LocateEvent locate -> locate.asResult(locateEvent(locate));
      case FindDeletions find -> find.asResult(findDeletions(find));
      case FindSharedRemoval find -> find.asResult(RemovalMarks.findShared(find, handle));
    };
  }

  private List<IdSummary> listIds(ListIds request) {
    var ids = new ArrayList<IdSummary>();
    for (var slice = request.slice();
        slice <= request.lastSlice() && ids.size() < request.limit();
        slice++) {
      var from = Keys.heads(slice, request.prefix());
      var to = Keys.endOf(from);
      if (slice == request.slice() && !request.after().isEmpty()) {
        from = Keys.after(Keys.heads(slice, request.after()));
      }
      handle.scan(
          from,
          to,
          (key, value) -> {
            ids.add(EntityHead.decode(value).summary(Keys.idOf(key)));
            return ids.size() < request.limit();
          });
    }
    return ids;
  }

  public SourceBacklog findBacklog(FindBacklog request) {
    return BacklogScanner.find(request, handle);
  }

  public EventPlace locateEvent(LocateEvent request) {
    return BacklogScanner.locate(request, handle);
  }

  public List<SweptEvent> findDeletions(FindDeletions request) {
    return DeletionMarks.find(request, handle);
  }
}
