package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.LocalAsk;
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
 * Commits the changes of a view's handler together with their offset. A transaction takes the
 * envelopes that have arrived during the last one, so a rebuild has large commits. When the view
 * has caught up, {@link CollectionDelay} makes the envelopes arrive in batches.
 *
 * <p>With separate commits, a crash between the two would either lose an envelope or apply it
 * twice. With one, each run continues exactly behind the changes that the view has.
 */
public final class ViewProcessing<E> extends ProcessingStrategy<E> {
  /** A larger envelope counts as several, so those that wait for a transaction take about 2 MiB. */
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
              + id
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

  /** Envelopes between which no commit may end. It is one, unless an adapter has split an event. */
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

    /** The steps that are taken from the stream, but not committed. */
    final List<Indivisible> steps = new ArrayList<>();

    /** The batches that the stream has begun, and will hand over after these steps. */
    final AtomicInteger waitingBatches = new AtomicInteger();

    /** Collects the parts of a split event until the last one arrives. No source resumes in it. */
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
      // With ManualTime, a pause would last until the application's test moves the time.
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
     * An idle stream hands over the first envelope of a page alone, and that would get a commit of
     * its own. After a switch of threads, the stream has usually begun a batch with the others.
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
     * Commits the steps, but leaves a small rest to the next batch if that is waiting. If 1 010 of
     * 1 024 steps fit a transaction, the other 14 would take as many round trips again.
     */
    CompletionStage<Done> commitAll() {
      if (steps.isEmpty() || run.isStopping()) {
        return CompletableFuture.completedStage(Done.done());
      }
      var first = steps.get(0).envelopes.get(0);
      var before = steps.size();
      return recovery
          .apply(first, this::commitSome)
          .thenCompose(
              skip -> {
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

    /** Removes the steps that it has committed. A failure belongs to the first that is left. */
    CompletionStage<Optional<Throwable>> commitSome() {
      return writer
          .commitSome(
              steps,
              count -> offsetsAfter(steps.subList(0, count)),
              count -> skipsBefore(steps.subList(0, count)))
          .thenApply(
              result -> {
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

    /** A backfill rewrites the keys of all indexes, so it must not begin before their check. */
    @Override
    public CompletionStage<Done> observe(ProjectionState state) {
      state.view().ifPresent(writer::observe);
      if (state.view().filter(writer::needsBackfill).isEmpty()) {
        return CompletableFuture.completedStage(Done.done());
      }
      return backfill(new CompletableFuture<>());
    }

    /** Goes from page to page. A chain of stages would grow with the view. */
    CompletionStage<Done> backfill(CompletableFuture<Done> ended) {
      writer
          .backfillSome()
          .thenAccept(
              goesOn -> {
                if (goesOn && !run.isStopping()) {
                  backfill(ended);
                } else {
                  ended.complete(Done.done());
                }
              })
          .exceptionally(
              failure -> {
                ended.completeExceptionally(failure);
                return null;
              });
      return ended;
    }
  }
}
