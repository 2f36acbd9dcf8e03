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

/** The event store as any node uses it. Thread-safe. */
public interface EventClient {

  /** The event groups, which never change. */
  GroupLayout layout();

  /**
   * Executes a request at the leader of its group. The request is repeated until the timeout, also
   * after an unknown outcome, so an attempt may take effect twice or late. Requests that are under
   * way at the same time have no order.
   *
   * @return fails with {@code OutcomeUnknown} if the request may have taken effect. After a {@code
   *     SequenceConflict} or another {@code RaftException}, it has not. Callbacks must not block
   */
  <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout);

  /**
   * Runs {@code reader} on this node's own replica of a request's group, and sends no message. The
   * replica has only committed changes, but may be any number of them behind the leader.
   *
   * @param request selects the group, and the threads that read
   * @param reader returns empty if the replica's data is not recent enough
   * @return empty also if the node runs no such replica, or if the read fails or stalls. The stage
   *     itself never fails. Callbacks must not block
   */
  default <R> CompletionStage<Optional<R>> readLocalReplica(
      EventRequest<R> request, Function<ReadHandle, Optional<R>> reader) {
    return CompletableFuture.completedStage(Optional.empty());
  }

  /**
   * Asks each group, and returns the replies in the order of the groups.
   *
   * @param request creates the request from the first slice of a group
   */
  default <R> CompletionStage<List<R>> askAllGroups(
      IntFunction<EventRequest<R>> request, Duration timeout) {
    var requests = layout().numbers().stream().map(layout()::firstSliceOf).map(request::apply);
    return CompletionStages.all(requests.map(it -> ask(it, timeout)).toList());
  }

  /**
   * Asks the groups for committed entries behind the positions of a projection. It writes nothing.
   *
   * @param upTo the last offset that counts, or {@link SourceBacklog#NOW}
   * @param mayBeStale whether a deposed leader may answer, so that the reads need no quorum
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
      // The result's end must cover all groups, also those that only later positions read.
      if (!own.isEmpty() || upTo == SourceBacklog.NOW) {
        answers.add(ask(new FindBacklog(first, own, upTo, mayBeStale), timeout));
      }
    }
    return CompletionStages.all(answers).thenApply(SourceBacklog::union);
  }

  /**
   * Reads which events the projections of all groups have yet to process.
   *
   * @param mayBeStale whether a deposed leader may answer
   */
  CompletionStage<DeletionHolds> holds(boolean mayBeStale, Duration timeout);

  /**
   * Sweeps the deleted events of an id that the projections have processed, and tells what is left.
   *
   * @param expiredTo the deletions up to this offset wait for no projection
   */
  default CompletionStage<Swept> sweep(String persistenceId, long expiredTo, Duration timeout) {
    return holds(/* mayBeStale= */ false, timeout)
        .thenApply(all -> all.within(Long.MAX_VALUE, expiredTo))
        .thenCompose(holds -> ask(new Sweep(persistenceId, Optional.of(holds)), timeout));
  }
}
