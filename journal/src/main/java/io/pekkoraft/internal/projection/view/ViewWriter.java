package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.JournalDispatchers;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.core.common.values.ValueType;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Backfill;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.IndexedRow;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Row;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Scan;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import io.pekkoraft.internal.projection.view.HandlerCall.Step;
import io.pekkoraft.internal.projection.view.LoadedRows.Misses;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.projection.View;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.concurrent.ExecutionContextExecutor;

/**
 * Runs a projection's handler and commits the resulting changes to a view (a read model in the
 * event store). A writer belongs to one <em>run</em> of a projection instance, which lasts from a
 * start of the instance until its next restart.
 *
 * <p>A <em>step</em> applies the handler, normally to one envelope. The writer normally combines as
 * many steps as fit into one transaction, which stores the changed rows and the offsets atomically.
 * It commits one transaction at a time. Transactions are optimistic. For example, if two instances
 * increment the same row concurrently, the event store rejects the second commit as a conflict, and
 * that instance's writer runs its steps again on the new value.
 *
 * <p>The handler reads from rows that the transaction has loaded into memory or has changed. A call
 * of the handler that reads any other row is discarded. The writer then loads the missing rows of
 * many steps together, and calls the handler again (see {@link RowBuffer}). After a few discarded
 * calls for one step, the next call instead blocks until its rows are loaded.
 *
 * <p>The writer also performs the <em>backfill</em>, which adds the existing rows to a newly
 * declared index.
 */
public final class ViewWriter {
  private static final Logger LOG = LoggerFactory.getLogger(ViewWriter.class);

  /** The maximum number of steps (normally one envelope each) in one transaction. */
  public static final int MAX_STEPS = 1024;

  /**
   * The number of conflicts after which a transaction asks for a {@link Reservation}. If the
   * transaction then conflicts again, the event store blocks the commits of newer transactions for
   * a limited time, to protect this transaction from starvation.
   */
  private static final int CONFLICTS_BEFORE_RESERVING = 1;

  private static final long MIN_RESERVATION_MILLIS = 1_000;
  private static final long MAX_RESERVATION_MILLIS = 30_000;
  private static final Duration BLOCKED_PAUSE = Duration.ofMillis(5);
  private static final Duration INDEX_PAUSE = Duration.ofMillis(250);
  private static final int BACKFILL_ROWS = 256;

  private final ActorSystem<?> system;
  private final InstanceRun run;
  private final ViewCodec codec;
  private final ClusterClock clock;
  private final ExecutionContextExecutor handlers;
  private final int maxDiscardedCalls;

  /**
   * An estimate of the number of steps that fit in one transaction. An attempt considers at most
   * this many steps, because the rows for any further steps would be loaded and then not used.
   */
  private int window = MAX_STEPS;

  private boolean hasWaitedForIndex;

  /**
   * One of the projection offsets that the latest transaction stored. A replica that contains this
   * offset has applied that transaction, and may serve the reads of the next transaction without a
   * quorum (see {@link RowSource}).
   *
   * <p>The value is empty while reads must be linearizable. That is the case, for example, at the
   * start of the run, and after a transaction has had to run its steps again. The value is set when
   * a transaction commits offsets on its first attempt.
   */
  private Optional<StoredOffset> lastCommit = Optional.empty();

  /**
   * The result of {@link ViewWriter#commitSome}.
   *
   * @param steps the number of steps that were committed. It is 0 if the first step failed, or if
   *     the handler needs an index that is still being filled or has failed
   * @param offsets the offsets that were stored with these steps
   * @param skips the records that were stored with these steps for skipped envelopes, which are
   *     envelopes that the projection has passed without processing them
   * @param failure the exception that the handler threw in the first step, or the reason why the
   *     changes of that step cannot be stored
   */
  public record Result(
      int steps, List<StoredOffset> offsets, List<SkipRecord> skips, Optional<Throwable> failure) {
    static Result withoutCommit(Optional<Throwable> failure) {
      return new Result(0, List.of(), List.of(), failure);
    }
  }

  /**
   * Creates the writer for one run of a projection instance.
   *
   * @param onIndexFailure a callback that receives the first failure of each index that is not in
   *     use (see {@link #observe}), such as an exception from the application's function for that
   *     index
   */
  public ViewWriter(
      ActorSystem<?> system, InstanceRun run, View<?> view, Consumer<Throwable> onIndexFailure) {
    this(
        system,
        run,
        new ViewCodec(PluginStore.get(system), view, new IndexFailures(onIndexFailure)));
  }

  ViewWriter(ActorSystem<?> system, InstanceRun run, ViewCodec codec) {
    this.system = system;
    this.run = run;
    this.codec = codec;
    this.clock = ClusterClock.get(system);
    this.handlers = JournalDispatchers.projections(system);
    this.maxDiscardedCalls = InternalLimits.ofNode(system.settings().config()).maxDiscardedCalls();
  }

  public static Release releaseOf(View<?> view) {
    return new Release(view.version(), RowShape.of(view));
  }

  public static List<String> indexIdsOf(View<?> view) {
    return view.tables().stream()
        .flatMap(
            table -> table.indexes().stream().map(it -> RowKeys.indexId(table.name(), it.id())))
        .sorted()
        .toList();
  }

  public static List<Table> tablesOf(View<?> view) {
    return view.tables().stream().map(it -> new Table(it.name(), it.keyType())).toList();
  }

  /**
   * Checks that the view's index functions still compute the index values that are stored. The
   * stage fails if an index has kept its name but now computes different values. Call this method
   * before the first commit.
   *
   * <p>Functions cannot be compared directly, and a view may be too large to read at every start.
   * The check therefore applies the functions only to the first and the last rows of each table.
   */
  public CompletionStage<Done> checkIndexes() {
    var checked = CompletableFuture.completedStage(Done.done());
    for (var table : codec.tables()) {
      if (!table.table.indexes().isEmpty()) {
        checked =
            checked
                .thenCompose(done -> checkSample(table, false))
                .thenCompose(done -> checkSample(table, true));
      }
    }
    return checked;
  }

  private CompletionStage<Done> checkSample(RowCodec<?> table, boolean isFromEnd) {
    return run.stored()
        .read(new SampleRows(run.stored().name(), run.buildNumber(), table.table.name(), isFromEnd))
        .thenApplyAsync(
            sample -> {
              codec.indexFailures.update(codec.indexIds, sample.completeIndexes());
              sample
                  .rows()
                  .forEach(row -> table.requireSameIndexKeys(row, sample.completeIndexes()));
              return Done.done();
            },
            handlers);
  }

  /**
   * Runs as many of the given steps as fit in one transaction, starting with the first step, and
   * commits them.
   *
   * <p>A failure of the handler in the first step is reported in the result. The stage itself
   * normally fails if a request to the event store fails, if the handler throws a fatal error, or
   * if the run cannot continue, for example because the projection was paused. On success, the
   * stage completes on the projection dispatcher.
   *
   * @param offsetsAfter a function that returns the offsets to store if the given number of steps
   *     is committed
   * @param skipsBefore a function that returns, for the same number of steps, the records of the
   *     skipped envelopes that those offsets move past
   */
  public CompletionStage<Result> commitSome(
      List<? extends Step> steps,
      IntFunction<List<StoredOffset>> offsetsAfter,
      IntFunction<List<SkipRecord>> skipsBefore) {
    return new Attempts(steps, offsetsAfter, skipsBefore)
        .next()
        .exceptionallyCompose(this::awaitIndex);
  }

  /**
   * Handles a transaction that failed because the handler queried an index that cannot answer
   * queries, for example because it is still being filled. The method pauses briefly, and then
   * returns a result without a commit. The run must not fail while an index is being filled,
   * because the run itself fills the index, concurrently with its transactions. Any other failure
   * is passed on.
   */
  private CompletionStage<Result> awaitIndex(Throwable failure) {
    if (!(ExceptionCauses.unwrapped(failure) instanceof LoadedRows.IndexIncomplete refusal)) {
      return CompletableFuture.failedStage(failure);
    } else if (!hasWaitedForIndex) {
      hasWaitedForIndex = true;
      LOG.info(
          "The handler of instance {} waits: {}",
          PrintableText.line(run.key()),
          PrintableText.line(String.valueOf(refusal.getMessage())));
    }
    return paused(INDEX_PAUSE, Result.withoutCommit(Optional.empty()));
  }

  private <T> CompletionStage<T> paused(Duration pause, T result) {
    var elapsed = new CompletableFuture<T>();
    SchedulerTimers.once(system.scheduler(), pause, () -> elapsed.complete(result), handlers);
    return elapsed;
  }

  /**
   * Runs one transaction, and retries it until it no longer conflicts with other commits.
   *
   * <p>Only the first attempt may read rows without a quorum, for example from the local replica.
   * Such rows may be outdated or corrupt. A transaction that has read them is therefore repeated
   * with linearizable reads if, for example, its first step fails with a non-fatal exception or its
   * changes are too large.
   *
   * <p>The leader's validation of the reads cannot replace this repetition, for two reasons. First,
   * the leader compares only the revision numbers of rows, so it does not notice a corrupt value.
   * Second, a transaction can be rejected as too large before it reaches the leader.
   */
  private final class Attempts {
    final List<? extends Step> steps;
    final IntFunction<List<StoredOffset>> offsetsAfter;
    final IntFunction<List<SkipRecord>> skipsBefore;
    final long waitingSince = clock.read().millis();
    int conflicts;
    int attempts;

    Attempts(
        List<? extends Step> steps,
        IntFunction<List<StoredOffset>> offsetsAfter,
        IntFunction<List<SkipRecord>> skipsBefore) {
      this.steps = steps;
      this.offsetsAfter = offsetsAfter;
      this.skipsBefore = skipsBefore;
    }

    CompletionStage<Result> next() {
      var source = new RowSource(run, lastCommit);
      lastCommit = Optional.empty();
      attempts++;
      var buffer =
          new RowBuffer(
              codec, source, steps.subList(0, Math.min(window, steps.size())), maxDiscardedCalls);
      return CompletableFuture.completedStage(buffer).thenComposeAsync(this::runHandlers, handlers);
    }

    CompletionStage<Result> runHandlers(RowBuffer buffer) {
      return buffer
          .run()
          .map(it -> load(buffer, it.needed(), it.expected()))
          .orElseGet(() -> commit(buffer));
    }

    /**
     * Loads the rows that the discarded calls of the handler tried to read, and then calls the
     * handler again. One response of the event store may contain only some of these rows, so
     * loading is normally repeated until the next step has the rows that it asked for.
     *
     * @param needed the missing rows of the next step
     * @param expected the rows to request first, which may include rows for later steps
     */
    CompletionStage<Result> load(RowBuffer buffer, Misses needed, Misses expected) {
      return buffer
          .loaded
          .fetch(expected)
          .thenComposeAsync(
              add -> {
                add.run();
                return buffer.loaded.lacks(needed)
                    ? load(buffer, needed, needed)
                    : runHandlers(buffer);
              },
              handlers);
    }

    /**
     * Sends the transaction to the event store.
     *
     * <p>If the handler has failed in the first step, the transaction contains no changes, and the
     * event store only validates the handler's reads. If another instance has changed those rows,
     * the step is retried instead of being reported as failed. If the failed step has read without
     * a quorum, it is retried immediately, and nothing is sent.
     */
    CompletionStage<Result> commit(RowBuffer buffer) {
      if (buffer.failure().isPresent() && buffer.source.mayBeOutdated()) {
        return next();
      }
      var transaction = buffer.toTransaction(run.key(), reservation());
      var skips = skipsBefore.apply(buffer.done());
      var offsets = offsetsAfter.apply(buffer.done());
      var ifCommitted = new Result(buffer.done(), offsets, skips, buffer.failure());
      return run.commit(offsets, skips, Optional.of(transaction))
          .thenComposeAsync(outcome -> after(outcome, buffer, ifCommitted), handlers);
    }

    CompletionStage<Result> after(Outcome outcome, RowBuffer buffer, Result ifCommitted) {
      if (outcome == Outcome.CONFLICT) {
        conflicts++;
        return next();
      } else if (outcome == Outcome.BLOCKED) {
        return paused(BLOCKED_PAUSE, buffer).thenCompose(this::commit);
      } else if (outcome == Outcome.TOO_LARGE) {
        window = Math.max(1, buffer.done() / 2);
        return buffer.done() > 1 || buffer.source.mayBeOutdated()
            ? next()
            : CompletableFuture.completedStage(
                Result.withoutCommit(Optional.of(buffer.tooLarge())));
      } else if (outcome == Outcome.NEWER_ROW) {
        return buffer.source.mayBeOutdated()
            ? next()
            : CompletableFuture.failedStage(rowOfNewerRelease());
      }
      window = buffer.isFull() ? buffer.done() : Math.min(MAX_STEPS, window + window / 8 + 1);
      // After a retry, use linearizable reads for the next transaction, because instances that
      // compete for a row would conflict more often if they read from followers.
      lastCommit = attempts == 1 ? ifCommitted.offsets().stream().findFirst() : Optional.empty();
      return CompletableFuture.completedStage(ifCommitted);
    }

    /**
     * Returns the reservation to send with the commit. A reservation can block competing commits
     * for a limited time, and a duration of 0 requests no reservation. A requested reservation
     * should last for another attempt, which takes longer if the handler is slow. Its duration is
     * therefore the time that the transaction has already spent, within a lower and an upper limit.
     */
    Reservation reservation() {
      var waited = clock.read().millis() - waitingSince;
      var duration = Math.min(MAX_RESERVATION_MILLIS, Math.max(MIN_RESERVATION_MILLIS, waited));
      return new Reservation(
          run.registration().run(),
          waitingSince,
          0,
          conflicts < CONFLICTS_BEFORE_RESERVING ? 0 : duration);
    }
  }

  /**
   * Records which indexes are in use (answer queries), given a newly read state of the view. An
   * index is not in use if the backfill is still filling it, or if it is marked as failed.
   *
   * <p>This decides what happens when the application's function for an index throws. An index in
   * use must contain every row, so the processing of the envelope fails. No reader relies on an
   * index that is not in use, so the processing continues, and the index is marked as failed. A
   * failed index normally answers no queries until a new release of the application corrects it.
   * See {@link IndexFailures}.
   */
  public void observe(ViewState view) {
    codec.indexFailures.update(codec.indexIds, view.indexes().usable());
  }

  private IllegalStateException rowOfNewerRelease() {
    return new IllegalStateException(
        "A release with a higher version of the view has written a row that this instance needs."
            + " The instance continues when that release is deployed on its node. If you have"
            + " rolled back, run `pekko-raft ctl roll-back "
            + run.stored().name()
            + "`.");
  }

  /**
   * Returns true if {@link #backfillSome} has work to do for the indexes that this run declares.
   *
   * <p>During a rolling deployment, a run on another node may have stored a different set of
   * indexes in {@code view}. A backfill by this run would replace that set, and thus remove the
   * indexes that only the other run declares. In that case, the result is therefore true only if
   * one of this run's own indexes is incomplete.
   */
  public boolean needsBackfill(ViewState view) {
    return !view.indexes().complete().containsAll(codec.indexIds)
        || view.indexes().declared().equals(codec.indexIds)
            && view.indexes().backfillFrom().isPresent();
  }

  /**
   * Performs one portion of the backfill, if {@link #needsBackfill} is true: computes and stores
   * the index entries for the next page of existing rows. This method may run concurrently with the
   * writer's transactions.
   *
   * <p>If a backfill is needed, but another run has stored a different set of indexes in the view's
   * state, this method computes no entries. It only replaces the stored set with this run's set,
   * and returns false. The backfill of this run's set starts when the projection instance next
   * polls the view's state.
   *
   * @return a stage with true if the caller should call this method again at once. The result is
   *     false, for example, if the backfill had already finished or another run has changed the
   *     state of the indexes
   */
  public CompletionStage<Boolean> backfillSome() {
    var stored = run.stored();
    return stored
        .state(Optional.of(run.key()))
        .thenCompose(state -> {
          var indexes =
              state
                  .in(run.buildNumber())
                  .flatMap(ProjectionState::view)
                  .filter(this::needsBackfill)
                  .map(ViewState::indexes);
          if (indexes.isEmpty()) {
            return CompletableFuture.completedStage(false);
          } else if (!indexes.get().declared().equals(codec.indexIds)) {
            return stored
                .write(
                    new Register(
                        stored.name(),
                        run.buildNumber(),
                        run.key(),
                        Optional.of(codec.indexIds),
                        List.of()))
                .thenApply(declared -> false);
          }
          var ofAllTables =
              new RowRange(
                  RowKeys.UNNAMED,
                  Optional.empty(),
                  indexes.get().backfillFrom().orElseThrow(),
                  Bytes.wrap(new byte[] {(byte) ValueType.LAST_BYTE}),
                  false,
                  Optional.empty());
          var scan = new Scan(ofAllTables, Detail.VALUES, BACKFILL_ROWS);

          return stored
              .read(new ScanRows(stored.name(), run.buildNumber(), List.of(scan)))
              .thenApply(pages -> pages.get(0))
              .thenComposeAsync(
                  page ->
                      stored.write(
                          new Backfill(
                              stored.name(),
                              run.buildNumber(),
                              indexes.get().changedAt(),
                              page.rows().stream().map(this::indexed).toList(),
                              page.next())),
                  handlers);
        });
  }

  private IndexedRow indexed(Row row) {
    var indexKeys = codec.indexKeys(row, run.registration().maxBytes());
    return new IndexedRow(row.key(), row.revision(), indexKeys);
  }
}
