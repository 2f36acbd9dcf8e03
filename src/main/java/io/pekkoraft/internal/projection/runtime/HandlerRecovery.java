package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SkipRecord.Reason;
import io.pekkoraft.internal.projection.view.InstanceRun.Interrupted;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retries or skips an envelope on which a handler fails, or whose rows can't be stored. The
 * recovery strategy decides, unless an operator has ordered the skip. A failure of the run's own
 * requests to the store never gets here, so it makes no envelope repeat or be skipped.
 */
final class HandlerRecovery<E> {
  private static final Logger LOG = LoggerFactory.getLogger(HandlerRecovery.class);

  private final ProjectionRun<?, E> run;
  private final HandlerRecoveryStrategy strategy;
  private final RecoveryRule rule;
  private final int retries;

  /** One call of the handler. It completes with the handler's failure, if there is one. */
  interface Attempt extends Supplier<CompletionStage<Optional<Throwable>>> {}

  /**
   * @param mayRetry false for at-most-once, whatever the settings say
   */
  HandlerRecovery(ProjectionRun<?, E> run, boolean mayRetry) {
    this.run = run;
    this.strategy = run.options.recovery(run.system);
    this.rule = RecoveryRule.of(strategy);
    this.retries = mayRetry ? rule.retries() : 0;
  }

  /**
   * Completes empty if an attempt has succeeded, and with a skip if the envelope may be skipped. It
   * fails if the run is to end.
   */
  CompletionStage<Optional<SkipRecord>> apply(ReceivedEnvelope<E> envelope, Attempt attempt) {
    var result = new CompletableFuture<Optional<SkipRecord>>();
    attempt(envelope, attempt, run.skips.isOrdered(envelope) ? 0 : retries, result);
    return result;
  }

  /** Goes from attempt to attempt. A chain of stages would grow with the retries. */
  private void attempt(
      ReceivedEnvelope<E> envelope,
      Attempt attempt,
      int retriesLeft,
      CompletableFuture<Optional<SkipRecord>> result) {
    run.backOnExecutor(attempt.get())
        .thenCompose(
            failure -> {
              var skip = failure.flatMap(cause -> decide(envelope, cause, retriesLeft));
              if (failure.isEmpty() || skip.isPresent()) {
                result.complete(skip);
                return CompletableFuture.completedStage(null);
              }
              return run.pause(rule.delay())
                  .thenAccept(done -> attempt(envelope, attempt, retriesLeft - 1, result));
            })
        .exceptionally(
            failure -> {
              result.completeExceptionally(failure);
              return null;
            });
  }

  /** Returns the skip, or empty for a retry. It throws what ends the run. */
  private Optional<SkipRecord> decide(
      ReceivedEnvelope<E> envelope, Throwable cause, int retriesLeft) {
    run.tell(observer -> observer.error(run.id, envelope.envelope(), cause, strategy));
    if (run.isStopping()) {
      throw new Interrupted(); // The stop may have caused the failure, so nothing is skipped.
    }
    var isOrdered = run.skips.isOrdered(envelope);
    var endsRun = retriesLeft == 0 && !isOrdered && !rule.skipsAfter(cause);
    // An operator who sees a later failure before the skip takes the ordered event as processed.
    if (endsRun || !run.skips.hasUnstoredOrder()) {
      run.report(
          new InstanceProgress.EnvelopeFailed(
              cause, envelope.place(), envelope.reference(), endsRun));
    }
    if (endsRun) {
      LOG.warn("The handler of {} has failed at {}.", run.id, envelope.place());
      throw new CompletionException(cause);
    }
    LOG.warn(
        "The handler of {} has failed at {}, with {} retries left: {}",
        run.id,
        envelope.place(),
        retriesLeft,
        cause.toString());
    var reason = isOrdered ? Reason.OPERATOR : Reason.STRATEGY;
    return retriesLeft == 0
        ? Optional.of(run.skips.skipOf(envelope.reference(), reason, cause))
        : Optional.empty();
  }
}
