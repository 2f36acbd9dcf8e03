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
 * A client for the data that the event store keeps for one projection: its state, its offsets, and
 * the rows of its view (the read model that the projection fills). The projection's instances, the
 * readers of the view, and operator commands send their requests through this class.
 *
 * <p>A <em>build</em> is one set of the projection's offsets and rows. A rebuild of a view fills a
 * second build, and the view serves the old build to readers until the rebuild has finished.
 *
 * <p>Each request is retried until the timeout, as described at {@link EventClient#ask}. Callbacks
 * on the returned stages must not block. This class is thread-safe.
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
   * Reads the stored state of the projection with a linearizable read.
   *
   * @param key the key of the projection instance to include, or empty to include all instances
   */
  public CompletionStage<ProjectionState> state(Optional<String> key) {
    return read(new ReadProjection(name, key, false));
  }

  /**
   * Advances a {@link SliceHandover}, which moves slices from one projection instance to another.
   * The instance with the given key requests the slices that it needs from their current owners. It
   * also responds to the other instances that have requested slices from it. This costs a write, so
   * nothing is sent unless a handover is in progress.
   *
   * @param polled the latest state of the projection that the instance has read
   * @return the state after the write, or {@code polled} if no write was needed or a request
   *     failed. A failure is not reported, so that the instance still acts on the commands in
   *     {@code polled}, such as a pause. The instance retries at its next poll
   */
  public CompletionStage<ProjectionState> claimSlices(ProjectionState polled, String key) {
    return SliceHandover.isUnderWay(polled.instanceOrNew(key))
        ? write(new ClaimSlices(name, polled.header().buildNumber(), key))
            .thenCompose(done -> state(Optional.of(key)))
            .exceptionally(failure -> polled)
        : CompletableFuture.completedStage(polled);
  }

  /**
   * Reads rows by key from the build that the view currently serves to readers. The size of a reply
   * is limited, so the result may cover only the first keys.
   *
   * <p>The stage fails with an {@link IllegalStateException} if the store lists one of the view's
   * projection instances as rejected, that is, not allowed to start because it would have missed
   * events.
   */
  public CompletionStage<RowPage> rows(List<String> keys) {
    return forReader(read(new ReadRows(name, keys)));
  }

  private static <R> CompletionStage<R> forReader(CompletionStage<R> read) {
    return read.exceptionallyCompose(failure ->
        CompletableFuture.failedStage(
            ExceptionCauses.unwrapped(failure) instanceof SequenceConflict incomplete
                ? new IllegalStateException(incomplete.getMessage())
                : failure));
  }

  /**
   * Reads the next page of a query from the build that the view currently serves to readers. The
   * stage fails with an {@link IllegalStateException} if, for example, the queried index does not
   * contain all rows yet or the view was dropped after the previous page. In both cases, rows could
   * be missing from the result.
   */
  public CompletionStage<RowPage> scan(RowCursor cursor, Detail detail, int limit) {
    var scans = List.of(new Scan(cursor.range(), detail, limit));
    return forReader(read(new ScanRows(name, ProjectionRequests.SERVED, scans)))
        .thenApply(pages -> pages.get(0))
        .thenApply(page -> {
          var clearedIn = page.source().clearedIn();
          if (clearedIn != cursor.clearedIn().orElse(clearedIn)) {
            throw new IllegalStateException(
                "View "
                    + name
                    + " was dropped during the query. Restart the query from the beginning.");
          }
          return page;
        });
  }

  /**
   * Pauses or resumes the projection or one of its instances. A concurrent change can prevent the
   * write from taking effect. If the pause state then differs from the requested state, the write
   * is retried.
   *
   * @param key the key of the projection instance, or empty for all instances
   */
  public CompletionStage<Done> setPaused(Optional<String> key, boolean isPaused) {
    return state(key)
        .thenCompose(state -> write(new SetPaused(name, key, isPaused, state.pauseOf(key).at())))
        .thenCompose(result ->
            result == isPaused
                ? CompletableFuture.completedStage(Done.done())
                : setPaused(key, isPaused));
  }
}
