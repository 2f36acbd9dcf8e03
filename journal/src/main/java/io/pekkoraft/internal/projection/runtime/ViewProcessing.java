package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.projection.runtime.SourceOrder.Guarantee;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import io.pekkoraft.internal.projection.view.HandlerCall;
import io.pekkoraft.internal.projection.view.HandlerCall.Step;
import io.pekkoraft.internal.projection.view.ViewWriter;
import io.pekkoraft.projection.View;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Flow;

/**
 * The processing strategy for a view, which is a set of tables in the event store that a projection
 * fills. One transaction commits both the offset and the handler's changes to the rows.
 *
 * <p>With separate commits, a crash between the two would either lose an envelope or apply it
 * twice. With a single commit, a restarted projection continues exactly after the last envelope
 * that the view reflects.
 *
 * <p>The unit of work is a <em>step</em>, which is normally the handler call for one envelope. A
 * transaction normally contains the steps that arrived while the previous transaction was in
 * progress, so a view that is far behind makes large commits. When the view has caught up, {@link
 * CollectionDelay} makes the envelopes arrive in batches.
 */
public final class ViewProcessing<E> extends ProcessingStrategy<E> {
  /**
   * The unit for weighing large envelopes in a batch of steps. A step weighs 1, plus 1 for each
   * {@code BYTES_PER_STEP} bytes of its first envelope's estimated size. A batch of several steps
   * weighs at most {@link ViewWriter#MAX_STEPS} (1,024), so its envelopes normally occupy about 2
   * MiB at most.
   */
  private static final int BYTES_PER_STEP = 2048;

  private final View<?> view;
  private final Function<E, Step> handler;

  public ViewProcessing(View<?> view, Function<E, Step> handler) {
    this.view = view;
    this.handler = handler;
  }

  @Override
  void check(ProjectionId id) {
    if (!id.name().equals(view.name())) {
      throw new Misconfigured(
          "A projection must have the name of its view, because their offsets and rows belong"
              + " together. Use ProjectionId.of(\""
              + view
              + "\", key) instead of "
              + PrintableText.line(id.toString())
              + ".");
    } else if (view.tables().isEmpty()) {
      throw new Misconfigured("View " + view + " has no table. Add one with withTable.");
    }
  }

  @Override
  Guarantee guarantee() {
    return Guarantee.EXACTLY_ONCE;
  }

  @Override
  Optional<List<String>> indexes() {
    return Optional.of(ViewWriter.indexIdsOf(view));
  }

  @Override
  Release release() {
    return ViewWriter.releaseOf(view);
  }

  @Override
  List<Table> tables() {
    return ViewWriter.tablesOf(view);
  }

  @Override
  Started<E> create(ProjectionRun<?, E> run, boolean isStepwise) {
    return new Transactions(run, isStepwise);
  }

  /**
   * A step whose envelopes must be committed together. It has a single envelope, unless an event
   * adapter has split an event into several.
   */
  private final class Indivisible implements Step {
    final List<ReceivedEnvelope<E>> envelopes = new ArrayList<>(1);

    @Override
    public void run(HandlerCall call) throws Exception {
      for (var received : envelopes) {
        handler.apply(received.envelope()).run(call);
      }
    }
  }

  private final class Transactions implements Started<E> {
    final ProjectionRun<?, E> run;
    final boolean isStepwise;
    final ViewWriter writer;
    final HandlerRecovery<E> recovery;

    /** The steps that have been received from the stream, but not committed yet. */
    final List<Indivisible> steps = new ArrayList<>();

    /**
     * The number of batches that the stream has started to collect, but has not yet added to {@link
     * #steps}.
     */
    final AtomicInteger waitingBatches = new AtomicInteger();

    /**
     * The step that collects envelopes until one arrives after which the source can resume. If an
     * event is split into parts, the source cannot resume after a part that has no offset of its
     * own (see {@link ReceivedEnvelope}).
     */
    Indivisible open = new Indivisible();

    Transactions(ProjectionRun<?, E> run, boolean isStepwise) {
      this.run = run;
      this.isStepwise = isStepwise;
      this.writer =
          new ViewWriter(
              run.system,
              run.instance(),
              view,
              cause -> run.report(new InstanceProgress.UpkeepFailed(cause)));
      this.recovery = new HandlerRecovery<>(run, true);
    }

    @Override
    public Attributes sourceAttributes() {
      // Do not delay envelopes under Pekko Projection's test kit (isStepwise), or in a test that
      // uses Pekko's ManualTime. With ManualTime, a delay would last until the test advances the
      // time.
      if (isStepwise || SystemClock.of(run.system).isManual()) {
        return Attributes.none();
      }
      var timers = RaftDispatchers.timers(run.system);
      return Attributes.apply(
          new CollectionDelay(
              run.instance().stored(),
              LocalAsk.in(run.system)::nanoTime,
              (delay, task) -> SchedulerTimers.once(run.system.scheduler(), delay, task, timers)));
    }

    @Override
    public CompletionStage<Done> start() {
      return writer.checkIndexes();
    }

    @Override
    public Flow<ReceivedEnvelope<E>, Done, NotUsed> flow() {
      return Flow.<ReceivedEnvelope<E>>create()
          .mapConcat(this::collect)
          .batchWeighted(
              isStepwise ? 1 : ViewWriter.MAX_STEPS,
              step -> 1 + step.envelopes.get(0).bytes() / BYTES_PER_STEP,
              first -> {
                waitingBatches.incrementAndGet();
                return new ArrayList<>(List.of(first));
              },
              (batch, next) -> {
                batch.add(next);
                return batch;
              })
          .mapAsync(1, this::take);
    }

    CompletionStage<Done> take(List<Indivisible> batch) {
      waitingBatches.decrementAndGet();
      steps.addAll(batch);
      var isStartOfPage =
          !isStepwise
              && steps.size() == 1
              && run.intake.hasReadBeyond(batch.get(0).envelopes.get(0));
      return run.awaited(
          isStartOfPage
              ? run.sourcesRecorded().thenComposeAsync(done -> commitUnlessMoreWait(), run.executor)
              : run.sourcesRecorded().thenCompose(done -> commitAll()));
    }

    /**
     * Commits the pending steps, unless another batch is waiting, in which case they are committed
     * with that batch.
     *
     * <p>A query reads a page of events at a time. If no commit is in progress, {@code
     * batchWeighted} emits the first envelope of the page immediately, as a batch of its own, which
     * would cost a separate commit. This method runs after a thread switch, by which time the
     * stream has usually started a batch with the rest of the page.
     */
    CompletionStage<Done> commitUnlessMoreWait() {
      return waitingBatches.get() > 0 ? CompletableFuture.completedStage(Done.done()) : commitAll();
    }

    List<Indivisible> collect(ReceivedEnvelope<E> received) {
      var step = open;
      step.envelopes.add(received);
      open = received.isPlaceToResume() ? new Indivisible() : step;
      return step == open ? List.of() : List.of(step);
    }

    /**
     * Commits the pending steps in as many transactions as needed. If only a small remainder is
     * left and another batch is waiting, the remainder is committed with that batch. For example,
     * if 1,010 of 1,024 steps fit in a transaction, a separate transaction for the other 14 would
     * double the number of round trips.
     */
    CompletionStage<Done> commitAll() {
      if (steps.isEmpty() || run.isStopping()) {
        return CompletableFuture.completedStage(Done.done());
      }
      var first = steps.get(0).envelopes.get(0);
      var before = steps.size();
      return recovery
          .apply(first, this::commitSome)
          .thenCompose(skip -> {
            if (skip.isEmpty()) {
              var isRestSmall = steps.size() < before - steps.size();
              return isRestSmall && waitingBatches.get() > 0
                  ? CompletableFuture.completedStage(Done.done())
                  : commitAll();
            }
            var skipped = steps.remove(0).envelopes;
            run.skips.addEach(skipped, skip.get());
            return run.saveAfter(skipped).thenCompose(done -> commitAll());
          });
    }

    /**
     * Tries to commit some or all of the pending steps in one transaction, and removes the
     * committed steps from {@link #steps}. If the result contains a failure, it is the failure of
     * the first remaining step.
     */
    CompletionStage<Optional<Throwable>> commitSome() {
      return writer
          .commitSome(
              steps,
              count -> offsetsAfter(steps.subList(0, count)),
              count -> skipsBefore(steps.subList(0, count)))
          .thenApply(result -> {
            var committed = steps.subList(0, result.steps());
            result.offsets().forEach(run.offsets::put);
            run.skips.stored(result.skips());
            var envelopes = envelopesOf(committed).toList();
            run.committed(envelopes);
            for (var received : envelopes) {
              run.tell(observer -> observer.afterProcess(run.id, received.envelope()));
              run.tell(observer -> observer.offsetProgress(run.id, received.envelope()));
            }
            committed.clear();
            return result.failure();
          });
    }

    List<StoredOffset> offsetsAfter(List<Indivisible> some) {
      return run.offsetsToCommit(envelopesOf(some).map(ReceivedEnvelope::offset).toList());
    }

    List<SkipRecord> skipsBefore(List<Indivisible> some) {
      return run.skips.passedBy(envelopesOf(some).map(ReceivedEnvelope::offset).toList());
    }

    Stream<ReceivedEnvelope<E>> envelopesOf(List<Indivisible> some) {
      return some.stream().flatMap(step -> step.envelopes.stream());
    }

    /**
     * Starts a backfill, which adds the existing rows to new indexes, if {@code state} shows that
     * one is needed.
     *
     * <p>The application defines each index by a function that computes a row's index keys. {@link
     * #start} looks for a changed function by comparing its results with the stored keys of some
     * rows. The backfill rewrites the keys of all indexes and could thus hide the change, so it
     * must not begin before that comparison.
     */
    @Override
    public CompletionStage<Done> observe(ProjectionState state) {
      state.view().ifPresent(writer::observe);
      if (state.view().filter(writer::needsBackfill).isEmpty()) {
        return CompletableFuture.completedStage(Done.done());
      }
      return backfill(new CompletableFuture<>());
    }

    /**
     * Runs the backfill page by page, and completes {@code ended} when it stops. The method passes
     * one future along instead of chaining stages, because the chain would grow with the size of
     * the view.
     */
    CompletionStage<Done> backfill(CompletableFuture<Done> ended) {
      writer
          .backfillSome()
          .thenAccept(goesOn -> {
            if (goesOn && !run.isStopping()) {
              backfill(ended);
            } else {
              ended.complete(Done.done());
            }
          })
          .exceptionally(failure -> {
            ended.completeExceptionally(failure);
            return null;
          });
      return ended;
    }
  }
}
