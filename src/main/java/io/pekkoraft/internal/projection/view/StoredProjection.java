package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.projection.state.ProjectionRequests;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ClaimSlices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Scan;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SliceHandover;
import io.pekkoraft.internal.store.EventRequest.ProjectionRead;
import io.pekkoraft.internal.store.EventRequest.ProjectionWrite;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.plugin.PluginStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * One projection in the event store, as its instances, its readers and an operator use it. Each
 * request is repeated as {@link EventClient#ask} says. Callbacks must not block. Thread-safe.
 */
public record StoredProjection(String name, EventClient client, Duration timeout) {
  public static StoredProjection of(PluginStore store, String name) {
    return new StoredProjection(name, store.client(), store.timeout());
  }

  public <R> CompletionStage<R> write(ProjectionWrite<R> request) {
    return client.ask(request, timeout);
  }

  public <R> CompletionStage<R> read(ProjectionRead<R> request) {
    return client.ask(request, timeout);
  }

  /**
   * @param key of an instance; empty for all
   */
  public CompletionStage<ProjectionState> state(Optional<String> key) {
    return read(new ReadProjection(name, key, false));
  }

  /**
   * Lets an instance ask for slices that others own, and answer those that ask for its own. That
   * costs a write, but only while a {@link SliceHandover} is under way.
   *
   * @param polled the latest state that the instance has read
   * @return the state afterwards. A failure is left to the next poll, so that orders still arrive
   */
  public CompletionStage<ProjectionState> claimSlices(ProjectionState polled, String key) {
    return SliceHandover.isUnderWay(polled.instanceOrNew(key))
        ? write(new ClaimSlices(name, polled.header().buildNumber(), key))
            .thenCompose(done -> state(Optional.of(key)))
            .exceptionally(failure -> polled)
        : CompletableFuture.completedStage(polled);
  }

  /**
   * Reads the served rows of the first keys. Fails with an {@link IllegalStateException} if the
   * view has a rejected instance.
   */
  public CompletionStage<RowPage> rows(List<String> keys) {
    return forReader(read(new ReadRows(name, keys)));
  }

  private static <R> CompletionStage<R> forReader(CompletionStage<R> read) {
    return read.exceptionallyCompose(
        failure ->
            CompletableFuture.failedStage(
                ExceptionCauses.unwrapped(failure) instanceof SequenceConflict incomplete
                    ? new IllegalStateException(incomplete.getMessage())
                    : failure));
  }

  /** Fails with an {@link IllegalStateException} if the page could lack rows. */
  public CompletionStage<RowPage> scan(RowCursor cursor, Detail detail, int limit) {
    var scans = List.of(new Scan(cursor.range(), detail, limit));
    return forReader(read(new ScanRows(name, ProjectionRequests.SERVED, scans)))
        .thenApply(pages -> pages.get(0))
        .thenApply(
            page -> {
              var clearedIn = page.source().clearedIn();
              if (clearedIn != cursor.clearedIn().orElse(clearedIn)) {
                throw new IllegalStateException(
                    "View " + name + " was dropped during the query. Begin it again.");
              }
              return page;
            });
  }

  /**
   * @param key of an instance; empty for all
   */
  public CompletionStage<Done> setPaused(Optional<String> key, boolean isPaused) {
    return state(key)
        .thenCompose(state -> write(new SetPaused(name, key, isPaused, state.pauseOf(key).at())))
        .thenCompose(
            result ->
                result == isPaused
                    ? CompletableFuture.completedStage(Done.done())
                    : setPaused(key, isPaused));
  }
}
