package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.projection.rules.LocalReadRule;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Read;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Serves the reads of one transaction. A linearizable read costs a request to the leader and a
 * round to a quorum, although the commit is validated anyway. So this class reads from the node's
 * own replica if the {@link LocalReadRule} allows that, and otherwise from the leader. Thread-safe.
 */
final class RowSource {
  final InstanceRun run;

  private final Optional<StoredOffset> lastCommit;
  private volatile boolean hasReadLocally;

  /**
   * @param lastCommit an offset that the run has stored with its latest transaction. If empty, all
   *     reads go to the leader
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
            local -> {
              if (local.isEmpty()) {
                return run.stored().read(request);
              }
              hasReadLocally = true;
              return CompletableFuture.completedStage(local.get());
            });
  }

  /** Whether any rows came from the local replica, and so may be outdated. */
  boolean hasReadLocally() {
    return hasReadLocally;
  }
}
