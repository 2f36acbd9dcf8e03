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
import java.util.concurrent.Executor;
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
  private static final int MAX_LONG_ROUNDS = 10;

  /** The new keys and values in one round of all old groups together. */
  private static final int ROUND_BYTES = 2 << 20;

  private static final Problem SLOWS_WRITES =
      Problem.of(
              Problem.Kind.REGROUPING_SLOWS_WRITES,
              "The regrouping slows the writes, because its copy can't keep up with them.")
          .withAdvice(
              "That ends with the copy, with a lighter load, or with `ctl groups --cancel`.");

  private final GroupingSource table;
  private final EventClient client;
  private final ReaderHost host;
  private final Executor blocking;
  private final long bytesPerSecond;
  private final List<Function<Change, CompletionStage<Boolean>>> releases;

  /** Null unless this node drives a regrouping. */
  private @Nullable Run run;

  private boolean isPollDue;

  /** Outlasts a run, because a regrouping that begins again is another run. */
  private StallDetector setbacks = new StallDetector();

  private volatile Optional<Problem> problem = Optional.empty();

  private Regrouper(
      GroupingSource table,
      EventClient client,
      ReaderHost host,
      Executor blocking,
      long bytesPerSecond,
      List<Function<Change, CompletionStage<Boolean>>> releases) {
    this.table = table;
    this.client = client;
    this.host = host;
    this.blocking = blocking;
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
      Executor blocking,
      long bytesPerSecond,
      List<Function<Change, CompletionStage<Boolean>>> releases) {
    var regrouper = new Regrouper(table, client, host, blocking, bytesPerSecond, releases);
    table.onGrouping(grouping -> host.execute(regrouper::reconcile));
    return regrouper;
  }

  /**
   * Why the regrouping that this node drives is stuck, or that it slows the writes. Any thread may
   * call it.
   */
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
      setbacks = new StallDetector();
    }
    problem = setbacks.problem(host.currentTimeMillis());
    if (problem.isEmpty() && run != null && run.slowsWrites()) {
      problem = Optional.of(SLOWS_WRITES);
    }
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

    boolean slowsWrites() {
      return !table.grouping().isIn(Phase.SWITCHED)
          && copies.stream().anyMatch(copy -> copy.pace.limitsWrites());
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
    final Pace pace = new Pace();

    /** Empty after a failure. */
    Optional<Round> last = Optional.empty();

    int percent;
    boolean isRunning;
    boolean wasShort;
    int roundsCaughtUp;
    long endedAt = host.currentTimeMillis();

    /** Before the current round. Without one, the next part is probably needed at once too. */
    Duration pause = IDLE_PAUSE;

    /** Voids a pause when a round begins before its end. */
    long rounds;

    Copy(Run owner, int number) {
      this.owner = owner;
      this.source = new SourceCopy(client, host::execute, blocking, owner.change, number);
    }

    boolean isReadyForSeal() {
      return last.filter(Round::hasCaughtUp).isPresent()
          && roundsCaughtUp > (wasShort ? 0 : MAX_LONG_ROUNDS);
    }

    void begin() {
      var grouping = table.grouping();
      if (isRunning || run != owner || grouping.isIn(Phase.SWITCHED)) {
        return;
      }
      isRunning = true;
      rounds++;
      var began = host.currentTimeMillis();
      if (pace.limitsWrites()) {
        source.limitWrites(allowedBytes());
      }
      source
          .round(partBytes(), grouping.isIn(Phase.SEALING), pause.isZero(), began)
          .whenComplete(host.asTask((round, failure) -> ended(round, failure, began)));
    }

    private long unfinished() {
      return owner.copies.stream().filter(it -> it.roundsCaughtUp == 0).count();
    }

    private long rate() {
      return Math.max(1, bytesPerSecond / Math.max(1, unfinished()));
    }

    private int allowedBytes() {
      return unfinished() == 0 ? Pace.LAST_WRITTEN_BYTES : Pace.WRITTEN_BYTES;
    }

    /** Several parts a second at a low rate. */
    private int partBytes() {
      var share = Math.max(2 * PinnedView.PAGE_BYTES, ROUND_BYTES / owner.copies.size());
      return pace.limitsWrites() ? share : (int) Math.min(share, 1 + rate() / 8);
    }

    private void ended(@Nullable Round round, @Nullable Throwable failure, long began) {
      var took = host.currentTimeMillis() - began;
      var cycle = began + took - endedAt;
      endedAt += cycle;
      isRunning = false;
      if (run != owner) {
        return;
      }
      last = Optional.ofNullable(round);
      wasShort = took <= Pace.SHORT_ROUND_MILLIS;
      roundsCaughtUp += last.filter(Round::hasCaughtUp).isPresent() ? 1 : 0;
      last.ifPresent(it -> percent = Math.min(99, it.percent()));
      adjustLimit(took, cycle);
      if (failure != null) {
        owner.failed(failure);
      } else if (round.isBehind() && pace.limitsWrites()) {
        owner.failed(
            new IllegalStateException(
                "The copy falls behind the writes, although it delays them."));
      }
      pause = pauseAfter(took, cycle);
      var current = rounds;
      Runnable next =
          () -> {
            if (rounds == current) {
              begin();
            }
          };
      if (pause.isZero()) {
        host.execute(next); // A timer would wait for the scheduler's next tick.
      } else {
        host.schedule(pause, next);
      }
      owner.advance();
    }

    private void adjustLimit(long tookMillis, long cycleMillis) {
      var wasLimited = pace.limitsWrites();
      last.ifPresentOrElse(
          round -> pace.ended(round, tookMillis, cycleMillis, allowedBytes()),
          () -> pace.relax(cycleMillis));
      if (pace.limitsWrites() && !wasLimited) {
        LOG.warn("{}", SLOWS_WRITES.description());
      } else if (wasLimited && !pace.limitsWrites()) {
        source.limitWrites(Long.MAX_VALUE);
      }
    }

    private Duration pauseAfter(long tookMillis, long cycleMillis) {
      var grouping = table.grouping();
      if (last.isEmpty() || last.get().isLost()) {
        return IDLE_PAUSE;
      } else if (grouping.isIn(Phase.SEALING)) {
        return last.get().seal() == grouping.step() ? IDLE_PAUSE : URGENT_PAUSE;
      }
      var round = last.get();
      var affordable =
          pace.limitsWrites() ? 0 : Pace.affordableMillis(round, tookMillis, cycleMillis);
      if (round.hasCaughtUp()) {
        return wasShort && affordable >= IDLE_PAUSE.toMillis() ? IDLE_PAUSE : URGENT_PAUSE;
      } else if (round.isBehind() && round.writtenBytes() == 0) {
        return URGENT_PAUSE; // The old group's leader has yet to apply what is copied already.
      } else if (round.isBehind() || pace.limitsWrites()) {
        return Duration.ZERO;
      }
      var due = 1000L * round.gainedBytes() / rate() - tookMillis;
      var yielding = Math.min(affordable, Pace.yieldMillis(round, tookMillis));
      return Duration.ofMillis(Math.max(0, Math.max(due, yielding)));
    }
  }
}
