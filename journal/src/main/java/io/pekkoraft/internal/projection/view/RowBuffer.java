package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.projection.view.HandlerCall.Mode;
import io.pekkoraft.internal.projection.view.HandlerCall.Step;
import io.pekkoraft.internal.projection.view.LoadedRows.Misses;
import io.pekkoraft.internal.projection.view.LoadedRows.Range;
import io.pekkoraft.internal.store.SizeLimit;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The local state of one transaction of a view (a read model in the event store): the rows that it
 * has loaded, and the uncommitted changes of its <em>steps</em>. A step is normally the handler
 * call for one envelope. {@link ViewWriter} runs the steps through this class and then commits the
 * result.
 *
 * <p>If each row that a handler reads needed its own request, a projection could process only one
 * event per round trip. So a call is discarded if it <em>misses</em> a row or a range, that is, if
 * it reads one that is not loaded yet. The later steps are then run as <em>trials</em>, only to
 * find out which rows they miss. All missing rows are loaded together, and the calls are repeated.
 * For 500 events that each update one small row, one read and one commit can be enough. Calvin
 * calls this technique a reconnaissance query (Thomson et al., 2012, §3.2.1).
 *
 * <p>With this technique alone, a handler that makes 2,000 successive lookups would be called 2,000
 * times, because each call is aborted at the first lookup that misses. So after a few discarded
 * calls for one step, the next call blocks until its rows are loaded.
 */
final class RowBuffer {
  /**
   * Once a transaction has loaded more than this number of bytes, it normally loads rows only for
   * its first step. A later step that needs more rows is left to the next transaction.
   */
  private static final int MAX_LOADED_BYTES = 1 << 20;

  private static final int MAX_TRIALS = 4;

  /**
   * The maximum size of a commit that fits in one Raft command. A larger commit is stored in
   * pieces, with several commands. A transaction includes more than one step only if its estimated
   * size stays below this limit.
   */
  final int maxBytes;

  final ViewCodec codec;
  final RowSource source;
  final LoadedRows loaded;
  final RowChanges changes = new RowChanges();

  private final List<? extends Step> steps;
  private final int maxDiscardedCalls;
  private final Set<String> reads = new LinkedHashSet<>();
  private final Set<Range> ranges = new LinkedHashSet<>();

  /**
   * The number of trial calls that each step has had. The number is set to {@link #MAX_TRIALS} once
   * a trial has missed nothing, so that the step is not tried again.
   */
  private final int[] trials;

  private long readBytes;
  private int done;

  /** The number of calls that have been discarded for the current step, not counting trials. */
  private int discardedCalls;

  private boolean isFull;

  /**
   * False once a round of trials has found no additional rows to load. This happens, for example,
   * if each step's key depends on the result of the previous step.
   */
  private boolean areTrialsUseful = true;

  private Optional<Throwable> failure = Optional.empty();

  /**
   * The rows and ranges to load before the transaction continues.
   *
   * @param needed the rows and ranges that the current step needs
   * @param expected everything in {@code needed}, plus the rows and ranges that later steps will
   *     probably need
   */
  record Load(Misses needed, Misses expected) {}

  RowBuffer(ViewCodec codec, RowSource source, List<? extends Step> steps, int maxDiscardedCalls) {
    this.maxDiscardedCalls = maxDiscardedCalls;
    this.codec = codec;
    this.source = source;
    this.loaded = new LoadedRows(source);
    this.steps = steps;
    this.trials = new int[steps.size()];
    this.maxBytes = source.run.registration().maxBytes();
  }

  /**
   * Runs as many of the remaining steps as possible. Returns the data that must be loaded before
   * the transaction can continue, or empty if the transaction is ready to commit.
   */
  Optional<Load> run() {
    for (; done < steps.size(); done++, discardedCalls = 0) {
      // Leave a quarter of the space unused, because the sizes are only estimates.
      var room = maxBytes / 4 * 3 - readBytes - changes.bytes();
      if (done > 0 && room <= 0) {
        isFull = true;
        break;
      }
      var call =
          new HandlerCall(this, discardedCalls < maxDiscardedCalls ? Mode.RECORD : Mode.WAIT);
      var thrown = call.run(steps.get(done));
      isFull =
          done > 0
              && (call.bytes() > room || call.hasMissed() && loaded.bytes() > MAX_LOADED_BYTES);
      if (isFull) {
        break;
      } else if (call.hasMissed() && loaded.bytes() > LoadedRows.MAX_BYTES) {
        thrown = Optional.of(readsTooMuch());
      } else if (call.hasMissed()) {
        discardedCalls++;
        return Optional.of(new Load(call.missed, withLaterMisses(call.missed)));
      }
      reads.addAll(call.reads);
      ranges.addAll(call.ranges);
      if (thrown.isPresent()) {
        // Report the failure only for the first step. A later step that fails is left to the next
        // transaction, so that the steps before it are committed.
        failure = thrown.filter(it -> done == 0);
        break;
      }
      readBytes += call.bytes() - call.changes.bytes();
      changes.putAll(call.changes);
    }
    return Optional.empty();
  }

  private Misses withLaterMisses(Misses own) {
    var all = new Misses();
    all.addAll(own);
    long room = areTrialsUseful && loaded.bytes() <= MAX_LOADED_BYTES ? maxBytes : 0;
    for (var next = done + 1; next < steps.size() && room > 0; next++) {
      if (trials[next] == MAX_TRIALS) {
        continue;
      }
      var trial = new HandlerCall(this, Mode.TRIAL);
      // Ignore a failure of the trial, because the trial does not see the changes of the steps that
      // have not run yet.
      trial.run(steps.get(next));
      trials[next] = trial.hasMissed() ? trials[next] + 1 : MAX_TRIALS;
      all.addAll(trial.missed);
      room -= trial.bytes();
    }
    areTrialsUseful = all.size() > own.size();
    return all;
  }

  /** Returns the number of steps that have completed, and that the commit will include. */
  int done() {
    return done;
  }

  boolean isFull() {
    return isFull;
  }

  /**
   * Returns the failure of the first step, or empty if that step has not failed. After such a
   * failure, the transaction contains only the reads of that step. The step is retried if it has
   * failed on outdated rows.
   */
  Optional<Throwable> failure() {
    return failure;
  }

  /**
   * Returns the reads and changes for the commit request. The keys are sorted, because the store
   * looks up and inserts neighboring keys faster.
   */
  Transaction toTransaction(String instance, Reservation reservation) {
    return new Transaction(
        Optional.of(instance),
        codec.indexIds,
        reads.stream().filter(loaded::has).sorted().map(loaded::get).map(RowRead::of).toList(),
        ranges.stream().flatMap(range -> range.reads.stream()).toList(),
        changes.all().stream().sorted(Comparator.comparing(RowChange::key)).toList(),
        reservation,
        codec.view.version(),
        codec.tableNames);
  }

  RuntimeException tooLarge() {
    return new RowFault.Unstorable(
        "The change of view "
            + codec.view
            + " for one envelope exceeds the limit of "
            + (SizeLimit.VIEW_CHANGE.bytes() >> 20)
            + " MiB for its rows, their index entries, and the keys that it reads. Nothing of it"
            + " was stored. Change fewer rows for an envelope, for example by keeping a value in"
            + " one row instead of copying it into many.");
  }

  private RuntimeException readsTooMuch() {
    return new RowFault.Unstorable(
        "The handler of view "
            + codec.view
            + " reads more than "
            + (LoadedRows.MAX_BYTES >> 20)
            + " MiB for one envelope. Add a limit to the handler's query. If the handler computes"
            + " an aggregate such as a sum, maintain that value in a separate row instead.");
  }
}
