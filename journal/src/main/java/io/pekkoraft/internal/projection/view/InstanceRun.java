package io.pekkoraft.internal.projection.view;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Registration;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SkipRecord;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The handle through which one run of a projection instance commits its offsets and the rows of the
 * projection's read model. A run lasts from a start of the instance until its next restart.
 *
 * @param key the key of the instance's {@code ProjectionId}
 * @param buildNumber the build (the projection's offsets and rows since its creation or a rebuild)
 *     in which the run started. The run cannot write to any other build
 */
public record InstanceRun(
    StoredProjection stored, String key, long buildNumber, Registration registration) {
  /**
   * Thrown to terminate a run, for example because the projection was stopped, paused, rebuilt or
   * dropped, or because slices have moved between instances. This exception does not count as a
   * failure of the projection.
   */
  public static final class Interrupted extends RuntimeException {
    public Interrupted() {
      super("The projection was stopped, paused, rebuilt or dropped.", null, false, false);
    }
  }

  /**
   * Commits offsets, records of skipped (deliberately unprocessed) envelopes and an optional
   * transaction (the reads and changes of rows in the projection's read model) atomically. The
   * returned stage fails if the store rejects the commit because the run is {@link Interrupted} or
   * because the stored offset has changed, or if a commit without a transaction is too large. The
   * run cannot continue in these cases. The caller must handle the other outcomes, such as a
   * conflict between the transaction and another commit.
   */
  public CompletionStage<Outcome> commit(
      List<StoredOffset> offsets, List<SkipRecord> skips, Optional<Transaction> transaction) {
    return stored
        .write(new Commit(stored.name(), buildNumber, offsets, transaction, skips))
        .exceptionallyCompose(InstanceRun::tooLargeAsOutcome)
        .thenApply(outcome -> {
          if (outcome == Outcome.INTERRUPTED) {
            throw new Interrupted();
          } else if (outcome == Outcome.OFFSET_MOVED) {
            throw new IllegalStateException(
                "Another instance has moved the offset, so this one continues from there. If"
                    + " that repeats, check that each ProjectionId runs only once in the"
                    + " cluster.");
          } else if (outcome == Outcome.TOO_LARGE && transaction.isEmpty()) {
            throw new IllegalArgumentException(
                "The offset is too large for pekko-raft.proposals.max-command-size.");
          }
          return outcome;
        });
  }

  /**
   * Converts the rejection of an oversized request into the outcome {@code TOO_LARGE}. Such a
   * rejection can occur because the size of a transaction is only estimated, and a request between
   * nodes has its own size limit.
   */
  private static CompletionStage<Outcome> tooLargeAsOutcome(Throwable failure) {
    return ExceptionCauses.unwrapped(failure) instanceof CommandRefused refused
            && refused.reason() == CommandRefused.Reason.TOO_LARGE
        ? CompletableFuture.completedStage(Outcome.TOO_LARGE)
        : CompletableFuture.failedStage(failure);
  }
}
