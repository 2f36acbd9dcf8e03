package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.FeedRequests.FindBacklog;
import io.pekkoraft.internal.store.SourceBacklog;
import io.pekkoraft.internal.store.SweepRequests.Swept;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * The interface through which any node sends requests to the event store. The store is divided into
 * <em>event groups</em>, which are Raft groups that each store a range of Pekko's slices. The
 * client delivers each request to the leader of the group that stores the request's slice.
 * Implementations are thread-safe.
 */
public interface EventClient {

  /** Returns the assignment of slices to event groups, which never changes. */
  GroupLayout layout();

  /** Returns false while a node may run release 0.4.0, which cannot read a fenced append. */
  default boolean canFenceAppends() {
    return true;
  }

  /**
   * Executes a request at the leader of its event group. The request is retried until the timeout
   * expires, even after an attempt whose outcome is unknown, so it may take effect twice or late.
   * Concurrent requests may be executed in any order.
   *
   * @return the result of the request. The stage fails with {@code OutcomeUnknown} if the request
   *     may have taken effect. If it fails with a {@code SequenceConflict}, or with a {@code
   *     RaftException} other than {@code OutcomeUnknown}, the request has not taken effect,
   *     although a request that is not atomic, such as {@code DeleteSnapshots}, may have done part
   *     of its work. As an exception, a retried write can fail in this way although an earlier
   *     attempt was stored, for example with a {@code SequenceConflict} if another request has
   *     since replaced or deleted that data. Callbacks on the stage must not block
   */
  <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout);

  /**
   * Runs {@code reader} on this node's own replica of the request's event group, without sending a
   * message. The replica contains only committed changes, but it may be arbitrarily far behind the
   * leader.
   *
   * @param request a request that is not executed. Its slice selects the group, and its {@link
   *     EventRequest#workload} (a category such as queries or recoveries) selects the threads that
   *     run {@code reader}
   * @param reader reads from the replica, and returns empty if the replica's data is not recent
   *     enough
   * @return the result of {@code reader}. It is also empty if this node runs no replica of the
   *     group, or if the read fails or stalls. The stage itself never fails. Callbacks on the stage
   *     must not block
   */
  default <R> CompletionStage<Optional<R>> readLocalReplica(
      EventRequest<R> request, Function<ReadHandle, Optional<R>> reader) {
    return CompletableFuture.completedStage(Optional.empty());
  }

  /**
   * Sends a request to each event group, and returns the replies in the order of the group numbers.
   *
   * @param request creates the request for a group from the first slice of that group
   */
  default <R> CompletionStage<List<R>> askAllGroups(
      IntFunction<EventRequest<R>> request, Duration timeout) {
    var requests = layout().numbers().stream().map(layout()::firstSliceOf).map(request::apply);
    return CompletionStages.all(requests.map(it -> ask(it, timeout)).toList());
  }

  /**
   * Asks the event groups which stored events or durable states a projection has not yet processed.
   * A <em>feed</em> is the sequence of entries that one query returns, such as the events with one
   * tag. This method writes nothing.
   *
   * @param positions how far the projection has processed each feed that it reads
   * @param upTo the highest offset (position in the order of all writes) to consider, or {@link
   *     SourceBacklog#NOW} for no limit. The limit does not apply to a feed of durable states,
   *     because a state moves to a new offset with each change; see {@link SourceBacklog#targetOf}
   * @param mayBeStale true if a deposed leader may answer, so that the reads do not need a quorum
   */
  default CompletionStage<SourceBacklog> findBacklog(
      List<Position> positions, long upTo, boolean mayBeStale, Duration timeout) {
    var open =
        positions.stream()
            .filter(it -> it.processedTo() < SourceBacklog.targetOf(it, upTo))
            .toList();
    var layout = layout();
    var answers = new ArrayList<CompletionStage<SourceBacklog>>();
    for (var group : layout.numbers()) {
      var first = layout.firstSliceOf(group);
      var last = layout.lastSliceOf(group);
      var own =
          open.stream()
              .filter(it -> it.feed().minSlice() <= last && first <= it.feed().maxSlice())
              .toList();
      // For NOW, also ask the groups that store no slice of these feeds. The result contains the
      // highest offset of the groups that were asked. That offset must cover all groups, because
      // the caller may pass it as upTo in a later call for other feeds.
      if (!own.isEmpty() || upTo == SourceBacklog.NOW) {
        answers.add(ask(new FindBacklog(first, own, upTo, mayBeStale), timeout));
      }
    }
    return CompletionStages.all(answers).thenApply(SourceBacklog::union);
  }

  /**
   * Asks all event groups for the progress of the projections, which shows the events that each
   * projection still has to process. If these events are deleted, the store normally retains them
   * for a limited time.
   *
   * @param mayBeStale true if a deposed leader may answer
   */
  CompletionStage<DeletionHolds> holds(boolean mayBeStale, Duration timeout);

  /**
   * Sweeps (physically removes) those deleted events of a persistence id that all projections have
   * processed, and reports whether any deleted data remains.
   *
   * @param expiredTo an offset (position in the order of all writes), or 0 for none. Events that
   *     were deleted at or before this offset are swept without waiting for projections. An
   *     operator can request this to force an erasure (the removal of deleted data from the nodes'
   *     files)
   */
  default CompletionStage<Swept> sweep(String persistenceId, long expiredTo, Duration timeout) {
    return holds(/* mayBeStale= */ false, timeout)
        .thenApply(all -> all.within(Long.MAX_VALUE, expiredTo))
        .thenCompose(holds -> ask(new Sweep(persistenceId, Optional.of(holds)), timeout));
  }
}
