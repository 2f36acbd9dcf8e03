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
 * Reads the rows that a projection's handler needs during one transaction on a view (a read model
 * in the event store).
 *
 * <p>A linearizable read costs a request to the leader and a heartbeat round to a quorum. That cost
 * is usually unnecessary, because the leader validates a transaction's reads when the transaction
 * commits. This class therefore normally tries three sources in order:
 *
 * <ol>
 *   <li>This node's own replica, if the {@link LocalReadRule} allows it. The rule requires, among
 *       other things, that the replica has applied the projection instance's previous commit.
 *   <li>For a lookup by key, the leader's replica under the same rule. This costs a request, but no
 *       heartbeat round.
 *   <li>A linearizable read.
 * </ol>
 *
 * <p>This class is thread-safe.
 */
final class RowSource {
  final InstanceRun run;

  private final Optional<StoredOffset> lastCommit;
  private volatile boolean mayBeOutdated;

  /**
   * Creates the row source for one attempt of a transaction.
   *
   * @param run the current run of the projection instance, which lasts until the instance restarts
   * @param lastCommit an offset that the run stored with its latest transaction. If the transaction
   *     stored several, any of them will do: a replica that contains the offset has applied the
   *     transaction. If the value is empty, all reads are linearizable
   */
  RowSource(InstanceRun run, Optional<StoredOffset> lastCommit) {
    this.run = run;
    this.lastCommit = lastCommit;
  }

  /**
   * Executes a read on the cheapest source that may serve it. Callbacks on the returned stage must
   * not block.
   */
  <R> CompletionStage<R> read(Read<R> request) {
    if (lastCommit.isEmpty()) {
      return run.stored().read(request);
    }
    return run.stored()
        .client()
        .readLocalReplica(
            request, replica -> LocalReadRule.answer(request, lastCommit.get(), replica))
        .thenCompose(local ->
            local.isPresent()
                ? CompletableFuture.completedStage(local)
                : readAtLeaderWithoutQuorum(request))
        .thenCompose(local -> {
          if (local.isEmpty()) {
            return run.stored().read(request);
          }
          mayBeOutdated = true;
          return CompletableFuture.completedStage(local.get());
        });
  }

  /**
   * Reads from the leader's replica without confirming the leadership with a quorum. Only lookups
   * by key are supported, because most handlers make no other reads. The result is empty for any
   * other request, and if the {@link LocalReadRule} does not allow the read.
   */
  @SuppressWarnings("unchecked") // The result of ReadRows is a RowPage.
  private <R> CompletionStage<Optional<R>> readAtLeaderWithoutQuorum(Read<R> request) {
    return request instanceof ReadRows rows
        ? run.stored()
            .read(new ReadRowsWithoutQuorum(rows, lastCommit.orElseThrow()))
            .thenApply(page -> (Optional<R>) page)
        : CompletableFuture.completedStage(Optional.empty());
  }

  /** Returns true if any rows were read without a quorum and may therefore be outdated. */
  boolean mayBeOutdated() {
    return mayBeOutdated;
  }
}
