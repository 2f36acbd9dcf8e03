package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.PrintableText;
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
 * Retries or skips an envelope if the projection's handler fails on it, or if the rows that the
 * handler has produced for a view (the tables that a projection fills) cannot be stored, for
 * example because they are too large. Pekko's {@link HandlerRecoveryStrategy} decides what happens,
 * unless an operator has ordered the envelope to be skipped. The strategy cannot skip an envelope
 * after certain failures that are unrelated to the envelope (see {@link RecoveryRule#skipsAfter}).
 * If neither a retry nor a skip applies, the {@link ProjectionRun} (the current execution of the
 * projection instance) fails.
 *
 * <p>Apart from the rejection of rows that cannot be stored, a failure of the run's own requests to
 * the event store never causes this class to retry or skip an envelope.
 */
final class HandlerRecovery<E> {
  private static final Logger LOG = LoggerFactory.getLogger(HandlerRecovery.class);

  private final ProjectionRun<?, E> run;
  private final HandlerRecoveryStrategy strategy;
  private final RecoveryRule rule;
  private final int retries;

  /**
   * One attempt to process an envelope, possibly together with later envelopes. For a view, the
   * attempt includes the commit. The stage completes with the failure to which the recovery
   * strategy applies, or with empty if there is no such failure.
   */
  interface Attempt extends Supplier<CompletionStage<Optional<Throwable>>> {}

  /**
   * Creates the recovery for a run, with the recovery strategy of its projection.
   *
   * @param mayRetry false to disable retries regardless of the strategy, as an at-most-once
   *     projection requires
   */
  HandlerRecovery(ProjectionRun<?, E> run, boolean mayRetry) {
    this.run = run;
    this.strategy = run.options.recovery(run.system);
    this.rule = RecoveryRule.of(strategy);
    this.retries = mayRetry ? rule.retries() : 0;
  }

  /**
   * Calls the handler, with retries as the strategy allows. The returned stage completes with empty
   * if an attempt has succeeded. If the envelope is to be skipped, the stage completes with the
   * record for the projection's list of skipped events. The stage fails if the run must terminate.
   */
  CompletionStage<Optional<SkipRecord>> apply(ReceivedEnvelope<E> envelope, Attempt attempt) {
    var result = new CompletableFuture<Optional<SkipRecord>>();
    attempt(envelope, attempt, run.skips.isOrdered(envelope) ? 0 : retries, result);
    return result;
  }

  /**
   * Makes one attempt, and either completes {@code result} or schedules the next attempt. All
   * attempts share one future, because a chain of stages would grow with each retry.
   */
  private void attempt(
      ReceivedEnvelope<E> envelope,
      Attempt attempt,
      int retriesLeft,
      CompletableFuture<Optional<SkipRecord>> result) {
    run.backOnExecutor(attempt.get())
        .thenCompose(failure -> {
          var skip = failure.flatMap(cause -> decide(envelope, cause, retriesLeft));
          if (failure.isEmpty() || skip.isPresent()) {
            result.complete(skip);
            return CompletableFuture.completedStage(null);
          }
          return run.pause(rule.delay())
              .thenAccept(done -> attempt(envelope, attempt, retriesLeft - 1, result));
        })
        .exceptionally(failure -> {
          result.completeExceptionally(failure);
          return null;
        });
  }

  /**
   * Decides how to handle a failed attempt. Returns the skip record if the envelope is to be
   * skipped, or empty if it is to be retried. If the run must terminate, this method throws the
   * exception that terminates it.
   */
  private Optional<SkipRecord> decide(
      ReceivedEnvelope<E> envelope, Throwable cause, int retriesLeft) {
    run.tell(observer -> observer.error(run.id, envelope.envelope(), cause, strategy));
    if (run.isStopping()) {
      throw new Interrupted(); // Do not skip, because stopping the run may have caused the failure.
    }
    var isOrdered = run.skips.isOrdered(envelope);
    var endsRun = retriesLeft == 0 && !isOrdered && !rule.skipsAfter(cause);
    // After the run has skipped an envelope at an operator's order, it may continue with later
    // envelopes before it commits the skip. Until that commit, report only a failure that ends the
    // run. The reason is that ProjectionSkips, which waits for the skip on the operator's behalf,
    // watches the reported failures. If it saw a failure at a later envelope but no committed skip,
    // it would wrongly tell the operator that the envelope was processed instead of skipped.
    if (endsRun || !run.skips.hasUnstoredOrder()) {
      run.report(
          new InstanceProgress.EnvelopeFailed(
              cause, envelope.place(), envelope.reference(), endsRun));
    }
    if (endsRun) {
      LOG.warn(
          "The handler of {} has failed at {}.",
          PrintableText.line(run.id.toString()),
          envelope.place());
      throw new CompletionException(cause);
    }
    LOG.warn(
        "The handler of {} has failed at {}, with {} retries left: {}",
        PrintableText.line(run.id.toString()),
        envelope.place(),
        retriesLeft,
        PrintableText.line(cause.toString()));
    var reason = isOrdered ? Reason.OPERATOR : Reason.STRATEGY;
    return retriesLeft == 0
        ? Optional.of(run.skips.skipOf(envelope.reference(), reason, cause))
        : Optional.empty();
  }
}
