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
 * One transaction on its node: the rows that it has loaded, and the changes of its envelopes.
 *
 * <p>A request for each row that a handler reads would limit a projection to one event per round
 * trip. So a call that misses a row or a range is discarded, and the calls for the later envelopes
 * are made too, only to see what they miss. One request loads all of that, and the calls are
 * repeated. For 500 events that each update a row, that makes one read and one commit. Calvin calls
 * this a reconnaissance query (Thomson et al., 2012, §3.2.1).
 *
 * <p>A handler that looks up something for each of 2 000 rows would be called 2 000 times that way.
 * So after a few discarded calls for an envelope, the next one waits for its rows.
 */
final class RowBuffer {
  /** With more loaded bytes, a transaction takes no further envelopes. */
  private static final int MAX_LOADED_BYTES = 1 << 20;

  private static final int MAX_TRIALS = 4;

  /** Of a commit that fits one Raft command. Only a single step may make a larger one. */
  final int maxBytes;

  final ViewCodec codec;
  final RowSource source;
  final LoadedRows loaded;
  final RowChanges changes = new RowChanges();

  private final List<? extends Step> steps;
  private final int maxDiscardedCalls;
  private final Set<String> reads = new LinkedHashSet<>();
  private final Set<Range> ranges = new LinkedHashSet<>();

  /** How many each step has had; the maximum once a trial has missed nothing. */
  private final int[] trials;

  private long readBytes;
  private int done;

  /** For the step that is next. */
  private int discardedCalls;

  private boolean isFull;

  /** False once trials have found nothing, as when each key follows from the step before it. */
  private boolean areTrialsUseful = true;

  private Optional<Throwable> failure = Optional.empty();

  /**
   * @param needed by the next step
   * @param expected those, and what later steps will probably need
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

  /** Runs the next steps. Returns what to load before it can go on; empty when it is to commit. */
  Optional<Load> run() {
    for (; done < steps.size(); done++, discardedCalls = 0) {
      // The sizes are estimates, so a quarter stays free.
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
        // A later step is left to the next transaction, so that the earlier ones are committed.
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
      trial.run(steps.get(next)); // It lacks the changes before it, so its failure means nothing.
      trials[next] = trial.hasMissed() ? trials[next] + 1 : MAX_TRIALS;
      all.addAll(trial.missed);
      room -= trial.bytes();
    }
    areTrialsUseful = all.size() > own.size();
    return all;
  }

  /** How many steps the transaction has. */
  int done() {
    return done;
  }

  boolean isFull() {
    return isFull;
  }

  /** Of the first step. The transaction then has only that step's reads. */
  Optional<Throwable> failure() {
    return failure;
  }

  /** The keys are sorted, because the store looks up and inserts neighboring keys faster. */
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
            + " MiB for one envelope. Give its query a limit, or keep a sum in a row of its own.");
  }
}
