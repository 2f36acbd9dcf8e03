package io.pekkoraft.internal.eventstore.regroup;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.eventstore.EventRequest.ReadState;
import io.pekkoraft.internal.eventstore.GroupState;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.reader.ReaderHost;
import io.pekkoraft.internal.eventstore.regroup.SourceCopy.Round;
import io.pekkoraft.internal.eventstore.replica.PinnedView;
import io.pekkoraft.internal.placement.GroupingSource;
import io.pekkoraft.internal.placement.plan.Grouping;
import io.pekkoraft.internal.placement.plan.Grouping.Change;
import io.pekkoraft.internal.placement.plan.Grouping.Phase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a regrouping from phase to phase, while this node leads the placement group. It keeps
 * nothing that a successor needs. Two may run at once: each step of a copy and each change of the
 * table takes effect only on the state that it was made for.
 */
public final class Regrouper {

  private static final Logger LOG = LoggerFactory.getLogger(Regrouper.class);

  /** For a copy that has caught up, after a failure, and for the end of a regrouping. */
  private static final Duration IDLE_PAUSE = Duration.ofMillis(200);

  private static final Duration URGENT_PAUSE = Duration.ofMillis(5);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final long PROGRESS_MILLIS = 2_000;
  private static final long WARNING_MILLIS = 30_000;

  /** Requests wait so long at most for a seal. It doubles whenever it has not sufficed. */
  static final Duration SEAL_PATIENCE = Duration.ofSeconds(2);

  private static final int MAX_DOUBLINGS = 3;

  /** The last round takes about as long as those before it, so a slower one is worth repeating. */
  private static final long SHORT_ROUND_MILLIS = 100;

  private static final int MAX_LONG_ROUNDS = 10;

  /**
   * A round that is not short has waited behind the application's work, so the copy yields to it,
   * for a multiple of the excess.
   */
  private static final int YIELD_FACTOR = 8;

  /** The writes of a longer pause would make the next round longer still. */
  private static final long MAX_YIELD_MILLIS = 1_000;

  private final GroupingSource table;
  private final EventClient client;
  private final ReaderHost host;
  private final long bytesPerSecond;
  private final List<Function<Change, CompletionStage<Boolean>>> releases;

  /** Null unless this node drives a regrouping. */
  private @Nullable Run run;

  private boolean isPollDue;

  /** Outlasts a run, because a regrouping that begins again is another run. */
  private Setbacks setbacks = new Setbacks();

  private volatile Optional<Problem> problem = Optional.empty();

  private Regrouper(
      GroupingSource table,
      EventClient client,
      ReaderHost host,
      long bytesPerSecond,
      List<Function<Change, CompletionStage<Boolean>>> releases) {
    this.table = table;
    this.client = client;
    this.host = host;
    this.bytesPerSecond = bytesPerSecond;
    this.releases = releases;
  }

  /**
   * @param host its clock must be monotonic
   * @param bytesPerSecond by how much the copy gains on the writes
   * @param releases each says whether the old groups of a switched regrouping may be deleted
   */
  public static Regrouper start(
      GroupingSource table,
      EventClient client,
      ReaderHost host,
      long bytesPerSecond,
      List<Function<Change, CompletionStage<Boolean>>> releases) {
    var regrouper = new Regrouper(table, client, host, bytesPerSecond, releases);
    table.onGrouping(grouping -> host.execute(regrouper::reconcile));
    return regrouper;
  }

  /** Why the regrouping that this node drives is stuck. Any thread may call it. */
  public Optional<Problem> problem() {
    return problem;
  }

  /** Polls only while there is a regrouping, so an idle cluster has no timer. */
  private void reconcile() {
    var change = table.grouping().change();
    var own = change.filter(it -> table.leadsPlacement());
    if (own.isEmpty()) {
      run = null;
    } else if (run == null || !run.change.to().equals(own.get().to())) {
      run = new Run(own.get());
      run.copies.forEach(Copy::begin);
    }
    if (run != null) {
      run.advance();
    }
    // After the switch, the new groups report their own problems, and so does the archive.
    if (own.filter(it -> it.phase() != Phase.SWITCHED).isEmpty()) {
      setbacks = new Setbacks();
    }
    problem = setbacks.problem(host.currentTimeMillis());
    if (change.isPresent() && !isPollDue) {
      isPollDue = true;
      host.schedule(
          IDLE_PAUSE,
          () -> {
            isPollDue = false;
            reconcile();
          });
    }
  }

  /** One regrouping, while this node drives it. */
  private final class Run {

    final Change change;
    final List<Copy> copies = new ArrayList<>();

    /** Whether the table is being changed, or the old groups' release is being checked. */
    boolean isBusy;

    long reportedAt = host.currentTimeMillis();
    long warnedAt = host.currentTimeMillis();
    long sealStep;
    long sealedAt;
    int failedSeals;
    long nextSealAt = host.currentTimeMillis();

    Run(Change change) {
      this.change = change;
      change.from().numbers().forEach(source -> copies.add(new Copy(this, source)));
    }

    void advance() {
      var grouping = table.grouping();
      if (grouping.change().filter(it -> it.to().equals(change.to())).isEmpty()) {
        return;
      }
      if (grouping.isIn(Phase.SEALING) && sealStep != grouping.step()) {
        sealStep = grouping.step();
        sealedAt = host.currentTimeMillis();
        copies.forEach(Copy::begin);
      }
      if (isBusy) {
        return;
      }
      if (grouping.isIn(Phase.SWITCHED)) {
        finishIfReleased(grouping);
      } else if (copies.stream().anyMatch(copy -> copy.last.filter(Round::isLost).isPresent())) {
        LOG.warn(
            "The regrouping begins again: the leader of an old group lacks the batches at which the"
                + " copy has stopped.");
        setbacks.restarted();
        store(grouping, Grouping::restarted);
      } else if (grouping.isIn(Phase.SEALING)) {
        switchOrUnseal(grouping);
      } else {
        sealOrReport(grouping);
      }
    }

    private void sealOrReport(Grouping grouping) {
      var now = host.currentTimeMillis();
      var percent = copies.stream().mapToInt(copy -> copy.percent).sum() / copies.size();
      if (copies.stream().allMatch(Copy::isReadyForSeal) && now >= nextSealAt) {
        store(grouping, Grouping::sealing);
      } else if (percent > grouping.change().orElseThrow().percent()
          && now - reportedAt >= PROGRESS_MILLIS) {
        reportedAt = now;
        store(grouping, it -> it.copiedTo(percent));
      }
    }

    private void switchOrUnseal(Grouping grouping) {
      var ends =
          copies.stream()
              .flatMap(copy -> copy.last.stream())
              .filter(round -> round.seal() == grouping.step())
              .toList();
      var patience = SEAL_PATIENCE.toMillis() << Math.min(failedSeals, MAX_DOUBLINGS);
      if (ends.size() == copies.size()) {
        var floor = ends.stream().mapToLong(Round::floor).max().orElseThrow();
        store(grouping, it -> it.switched(floor));
      } else if (host.currentTimeMillis() - sealedAt > patience) {
        LOG.warn(
            "The regrouping has not copied the last writes within {} ms, so the old groups serve"
                + " again. It tries again later. Check that all groups have their quorum.",
            patience);
        failedSeals++;
        setbacks.unsealed();
        // The old groups serve most of the time, however often that repeats.
        nextSealAt = host.currentTimeMillis() + 5 * patience;
        store(grouping, Grouping::unsealed);
      }
    }

    private void finishIfReleased(Grouping grouping) {
      var to = change.to();
      isBusy = true;
      SourceCopy.all(
              to.numbers(),
              number -> client.ask(to, new ReadState(to.firstSliceOf(number)), TIMEOUT))
          .thenApply(all -> all.stream().noneMatch(it -> it.kind() == GroupState.Kind.FILLING))
          .thenCompose(
              areOpen ->
                  areOpen
                      ? SourceCopy.all(releases, it -> it.apply(grouping.change().orElseThrow()))
                      : CompletableFuture.completedStage(List.of(false)))
          .whenComplete(
              host.asTask(
                  (answers, failure) -> {
                    isBusy = false;
                    if (failure != null) {
                      failed(failure);
                    } else if (!answers.contains(false)) {
                      store(grouping, Grouping::finished);
                    }
                  }));
    }

    /** Changes nothing unless the stored table is still in the phase that this node has seen. */
    private void store(Grouping seen, UnaryOperator<Grouping> transition) {
      isBusy = true;
      var phase = seen.change().orElseThrow().phase();
      table
          .changeGrouping(
              stored ->
                  stored.step() == seen.step() && stored.isIn(phase)
                      ? transition.apply(stored)
                      : stored)
          .whenComplete(
              host.asTask(
                  (stored, failure) -> {
                    isBusy = false;
                    if (failure != null) {
                      failed(failure);
                    } else if (!stored.equals(seen)) {
                      reconcile();
                    }
                  }));
    }

    void failed(Throwable failure) {
      setbacks.failed(Causes.reasonOf(failure), host.currentTimeMillis());
      LOG.debug("A step of the regrouping has failed, and is repeated.", failure);
      if (host.currentTimeMillis() - warnedAt >= WARNING_MILLIS) {
        warnedAt = host.currentTimeMillis();
        LOG.warn("The regrouping waits, and keeps trying. Cause: {}", Causes.reasonOf(failure));
      }
    }
  }

  /** Paces the rounds of one old group. */
  private final class Copy {

    final Run owner;
    final SourceCopy source;

    /** Empty after a failure. */
    Optional<Round> last = Optional.empty();

    int percent;
    boolean isRunning;
    boolean wasShort;
    int roundsCaughtUp;

    /** Voids a pause when a round begins before its end. */
    long rounds;

    Copy(Run owner, int number) {
      this.owner = owner;
      this.source = new SourceCopy(client, host::execute, owner.change, number);
    }

    boolean isReadyForSeal() {
      return roundsCaughtUp > (wasShort ? 0 : MAX_LONG_ROUNDS);
    }

    void begin() {
      var grouping = table.grouping();
      if (isRunning || run != owner || grouping.isIn(Phase.SWITCHED)) {
        return;
      }
      isRunning = true;
      rounds++;
      var began = host.currentTimeMillis();
      source
          .round(partBytes(), grouping.isIn(Phase.SEALING), began)
          .whenComplete(host.asTask((round, failure) -> ended(round, failure, began)));
    }

    private long rate() {
      var unfinished = owner.copies.stream().filter(it -> it.roundsCaughtUp == 0).count();
      return Math.max(1, bytesPerSecond / Math.max(1, unfinished));
    }

    /** A page for each new group, but several parts a second at a low rate. */
    private int partBytes() {
      return (int)
          Math.min(PinnedView.PAGE_BYTES * Math.min(source.targetCount(), 4), 1 + rate() / 8);
    }

    private void ended(@Nullable Round round, @Nullable Throwable failure, long began) {
      var took = host.currentTimeMillis() - began;
      isRunning = false;
      if (run != owner) {
        return;
      }
      last = Optional.ofNullable(round);
      wasShort = took <= SHORT_ROUND_MILLIS;
      roundsCaughtUp = last.filter(Round::hasCaughtUp).isPresent() ? roundsCaughtUp + 1 : 0;
      last.ifPresent(it -> percent = Math.min(99, it.percent()));
      if (failure != null) {
        owner.failed(failure);
      } else if (!round.hasCaughtUp() && !round.isLost() && round.gainedBytes() <= 0) {
        // It yields to the application, so only a lighter load or an operator ends this.
        owner.failed(
            new IllegalStateException(
                "The copy falls behind the writes. It goes on when there are fewer."));
      }
      var current = rounds;
      host.schedule(
          pauseAfter(took),
          () -> {
            if (rounds == current) {
              begin();
            }
          });
      owner.advance();
    }

    private Duration pauseAfter(long tookMillis) {
      var grouping = table.grouping();
      if (last.isEmpty() || last.get().isLost()) {
        return IDLE_PAUSE;
      } else if (grouping.isIn(Phase.SEALING)) {
        return last.get().seal() == grouping.step() ? IDLE_PAUSE : URGENT_PAUSE;
      } else if (last.get().hasCaughtUp()) {
        return wasShort ? IDLE_PAUSE : URGENT_PAUSE;
      }
      var due = 1000L * last.get().gainedBytes() / rate() - tookMillis;
      var yielding = Math.min(MAX_YIELD_MILLIS, YIELD_FACTOR * (tookMillis - SHORT_ROUND_MILLIS));
      return Duration.ofMillis(Math.max(URGENT_PAUSE.toMillis(), Math.max(due, yielding)));
    }
  }
}
