package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.projection.rules.LocalReadRule;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Read;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRowsWithoutQuorum;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Serves the reads of one transaction. A linearizable read costs a request to the leader and a
 * round to a quorum, although the commit is validated anyway. So this class reads from the node's
 * own replica if the {@link LocalReadRule} allows that. If that replica is behind, the leader
 * applies the same rule to its own replica, which still saves the round. A linearizable read is the
 * last resort. Thread-safe.
 */
final class RowSource {
  final InstanceRun run;

  private final Optional<StoredOffset> lastCommit;
  private volatile boolean mayBeOutdated;

  /**
   * @param lastCommit an offset that the run has stored with its latest transaction. If empty, all
   *     reads are linearizable
   */
  RowSource(InstanceRun run, Optional<StoredOffset> lastCommit) {
    this.run = run;
    this.lastCommit = lastCommit;
  }

  /** Callbacks must not block. */
  <R> CompletionStage<R> read(Read<R> request) {
    if (lastCommit.isEmpty()) {
      return run.stored().read(request);
    }
    return run.stored()
        .client()
        .readLocalReplica(
            request, replica -> LocalReadRule.answer(request, lastCommit.get(), replica))
        .thenCompose(
            local ->
                local.isPresent()
                    ? CompletableFuture.completedStage(local)
                    : readAtLeaderWithoutQuorum(request))
        .thenCompose(
            local -> {
              if (local.isEmpty()) {
                return run.stored().read(request);
              }
              mayBeOutdated = true;
              return CompletableFuture.completedStage(local.get());
            });
  }

  /** Only lookups by key take this way, because most handlers make no other reads. */
  @SuppressWarnings("unchecked") // The result of ReadRows is a RowPage.
  private <R> CompletionStage<Optional<R>> readAtLeaderWithoutQuorum(Read<R> request) {
    return request instanceof ReadRows rows
        ? run.stored()
            .read(new ReadRowsWithoutQuorum(rows, lastCommit.orElseThrow()))
            .thenApply(page -> (Optional<R>) page)
        : CompletableFuture.completedStage(Optional.empty());
  }

  /** Whether any rows were read without a quorum, and so may be outdated. */
  boolean mayBeOutdated() {
    return mayBeOutdated;
  }
}
