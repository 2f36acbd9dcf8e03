package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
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

/** Commits the transactions of one run of an instance, one at a time, and fills new indexes. */
public final class ViewWriter {
  private static final Logger LOG = LoggerFactory.getLogger(ViewWriter.class);

  /** The most envelopes in a transaction. */
  public static final int MAX_STEPS = 1024;

  /** A transaction that has lost so often reserves the next commit when it loses again. */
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

  /** About how many steps fill a transaction. The rows of further ones would be loaded in vain. */
  private int window = MAX_STEPS;

  private boolean hasWaitedForIndex;

  /**
   * An offset that the latest transaction has stored. The local replica may serve the reads of the
   * next transaction if it has this offset. Empty while reads go to the leader: until the first
   * commit of the run, and until a transaction has committed at its first attempt.
   */
  private Optional<StoredOffset> lastCommit = Optional.empty();

  /**
   * @param steps how many are committed; 0 after a failure, and while a handler needs an index that
   *     is being filled
   * @param offsets that are stored with these steps
   * @param skips that are stored with these steps
   * @param failure of the handler in the first step, or the reason why its changes can't be stored
   */
  public record Result(
      int steps, List<StoredOffset> offsets, List<SkipRecord> skips, Optional<Throwable> failure) {
    static Result withoutCommit(Optional<Throwable> failure) {
      return new Result(0, List.of(), List.of(), failure);
    }
  }

  /**
   * @param onIndexFailure gets the first failure of each index that is being filled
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
    this.handlers = RaftDispatchers.projections(system);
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
   * Fails if an index has kept its name, but computes other values than those that are stored. Call
   * it before the first commit. Functions can't be compared, and a view may be too large to read at
   * each start, so it tries them on the first and the last rows of each table.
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
   * Commits the first steps, as many as fit one transaction. The stage fails only if the store
   * does. Otherwise it completes on the dispatcher of the projections.
   *
   * @param offsetsAfter gives the offsets to store with a number of steps
   * @param skipsBefore gives the skips that those offsets pass
   */
  public CompletionStage<Result> commitSome(
      List<? extends Step> steps,
      IntFunction<List<StoredOffset>> offsetsAfter,
      IntFunction<List<SkipRecord>> skipsBefore) {
    return new Attempts(steps, offsetsAfter, skipsBefore)
        .next()
        .exceptionallyCompose(this::awaitIndex);
  }

  /** The run must go on, because it fills the index beside its transactions. */
  private CompletionStage<Result> awaitIndex(Throwable failure) {
    if (!(ExceptionCauses.unwrapped(failure) instanceof LoadedRows.IndexIncomplete refusal)) {
      return CompletableFuture.failedStage(failure);
    } else if (!hasWaitedForIndex) {
      hasWaitedForIndex = true;
      LOG.info("The handler of instance {} waits: {}", run.key(), refusal.getMessage());
    }
    return paused(INDEX_PAUSE, Result.withoutCommit(Optional.empty()));
  }

  private <T> CompletionStage<T> paused(Duration pause, T result) {
    var elapsed = new CompletableFuture<T>();
    SchedulerTimers.once(system.scheduler(), pause, () -> elapsed.complete(result), handlers);
    return elapsed;
  }

  /**
   * Repeats a transaction until it meets no conflict.
   *
   * <p>Only the first attempt may read from the local replica, and its only accepted result is a
   * commit. Any other result may come from outdated or damaged rows, so the transaction is repeated
   * with linearizable reads. Validation alone would not be enough: it compares revisions and not
   * values, and a transaction may be rejected for its size before it is validated.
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

    /** The handlers run again only when all pages are there, however many those are. */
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

    /** After a failure, it only checks the reads: another instance may have changed the rows. */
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
      // Instances that compete for a row would conflict more often if they read from followers.
      lastCommit = attempts == 1 ? ifCommitted.offsets().stream().findFirst() : Optional.empty();
      return CompletableFuture.completedStage(ifCommitted);
    }

    /** A slow handler needs a longer one, and has also waited longer. */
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

  /** Learns from a newer stored state which indexes are in use. */
  public void observe(ViewState view) {
    codec.indexFailures.update(codec.indexIds, view.indexes().usable());
  }

  private IllegalStateException rowOfNewerRelease() {
    return new IllegalStateException(
        "A release with a higher version of the view has written a row that this instance needs."
            + " The instance continues when its node has that release. If you have rolled back,"
            + " run `pekko-raft ctl roll-back "
            + run.stored().name()
            + "`.");
  }

  /**
   * Whether this run's indexes need {@link #backfillSome}. It does not remove those of other runs.
   */
  public boolean needsBackfill(ViewState view) {
    return !view.indexes().complete().containsAll(codec.indexIds)
        || view.indexes().declared().equals(codec.indexIds)
            && view.indexes().backfillFrom().isPresent();
  }

  /**
   * Gives the next rows the entries of this run's indexes, beside the transactions. The result is
   * false when that has ended, or another run does it.
   */
  public CompletionStage<Boolean> backfillSome() {
    var stored = run.stored();
    return stored
        .state(Optional.of(run.key()))
        .thenCompose(
            state -> {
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
