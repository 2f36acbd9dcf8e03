package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.Ask;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WatchProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WatchedState;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Lets the waiting readers of a node share their long polls. If a view stalls, thousands may wait
 * for it, and a request of each would take the places of the queries. Thread-safe.
 */
final class ProjectionWatches implements Extension {
  private static final ExtensionKey<ProjectionWatches> ID =
      new ExtensionKey<>(system -> new ProjectionWatches());

  private record Poll(long after, CompletableFuture<WatchedState> answer) {}

  /** For each projection, the open poll with the lowest offset. */
  private final Map<String, Poll> polls = new ConcurrentHashMap<>();

  static ProjectionWatches get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Completes at the latest with the projection's next change, and after a while without one. The
   * result is never older than {@code seen}, even if a deposed leader has answered.
   */
  CompletionStage<WatchedState> next(StoredProjection stored, WatchedState seen) {
    var own = new Poll(seen.asOf(), new CompletableFuture<>());
    // A poll from a later offset would sleep through the changes that this caller has not seen.
    var poll = polls.merge(stored.name(), own, (open, it) -> open.after <= it.after ? open : it);
    if (poll == own) {
      stored
          .read(new WatchProjection(stored.name(), own.after))
          .whenComplete(
              (state, failure) -> {
                polls.remove(stored.name(), own);
                Ask.completing(own.answer).accept(state, failure);
              });
    }
    return poll.answer.thenApply(answer -> answer.asOf() < seen.asOf() ? seen : answer);
  }
}
