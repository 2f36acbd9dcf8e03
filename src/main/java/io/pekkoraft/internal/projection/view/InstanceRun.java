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
 * An instance of a projection as the store knows it, from a start until the next restart.
 *
 * @param buildNumber in which it has started; it can't write in another
 */
public record InstanceRun(
    StoredProjection stored, String key, long buildNumber, Registration registration) {
  /**
   * Ends a run because the projection was stopped, paused, rebuilt or dropped, or because slices
   * have moved. That is no failure.
   */
  public static final class Interrupted extends RuntimeException {
    public Interrupted() {
      super("The projection was stopped, paused, rebuilt or dropped.", null, false, false);
    }
  }

  /** Fails if the run must end. The caller handles the outcomes that concern a transaction. */
  public CompletionStage<Outcome> commit(
      List<StoredOffset> offsets, List<SkipRecord> skips, Optional<Transaction> transaction) {
    return stored
        .write(new Commit(stored.name(), buildNumber, offsets, transaction, skips))
        .exceptionallyCompose(InstanceRun::tooLargeAsOutcome)
        .thenApply(
            outcome -> {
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

  /** The size of a transaction is estimated, and a request between nodes has a limit of its own. */
  private static CompletionStage<Outcome> tooLargeAsOutcome(Throwable failure) {
    return ExceptionCauses.unwrapped(failure) instanceof CommandRefused refused
            && refused.reason() == CommandRefused.Reason.TOO_LARGE
        ? CompletableFuture.completedStage(Outcome.TOO_LARGE)
        : CompletableFuture.failedStage(failure);
  }
}
