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
 * Changes the number of Raft groups of the event store while it serves, so that a growing store can
 * spread over more nodes. Other systems call this resharding.
 *
 * <p>Stopping the writes for the whole copy would take too long: 10 GiB need 11 minutes at the
 * default rate. Copying without ever stopping them would miss the last ones. So a regrouping works
 * like the live migration of a virtual machine. For example, from group 0 to the new groups 1 and
 * 2, which get half of the persistence ids each:
 *
 * <ol>
 *   <li>{@code COPYING}: group 0 serves. Each <em>round</em> of its {@link SourceCopy} brings the
 *       new groups the latest writes, and up to 2 MiB of older data, until they have caught up.
 *   <li>{@code SEALING}: group 0 is <em>sealed</em>, which means that it commits nothing and lets
 *       requests wait. A last round copies the rest. If that takes more than 2 s, the regrouping
 *       returns to {@code COPYING}, and tries again later.
 *   <li>{@code SWITCHED}: groups 1 and 2 serve, and there is no way back. Group 0 is deleted when
 *       nothing needs it any more.
 * </ol>
 *
 * <p>If the copy can't keep up with the application, {@link CopyThrottle} slows the writes. If an
 * old group no longer has the writes that the copy needs next, the copy is <em>lost</em>, and the
 * regrouping begins again with other new groups.
 *
 * <p>The phase is part of the replicated placement table ({@link Grouping}). {@code
 * RegroupingPlanner} begins a regrouping there, and this class copies the data and advances the
 * phase. It never tells a group to seal or to open: each group's writer reads that from the table
 * ({@code RegroupingRules}).
 *
 * <p>Each node has a regrouper, which acts only while the node leads the placement group. The table
 * has the phase, and the new groups have the position of the copy, so the next leader continues
 * after a crash. A deposed leader that still runs does no harm, because each change of the table or
 * of a position is a compare-and-set.
 *
 * <p>All state is confined to the tasks of {@code host}, which run one at a time.
 */
public final class Regrouper {

  private static final Logger LOG = LoggerFactory.getLogger(Regrouper.class);

  /** The interval of polls, and the pause of a copy that has caught up or has failed. */
  private static final Duration IDLE_PAUSE = Duration.ofMillis(200);

  /** The pause between rounds when requests wait for the copy, or soon will. */
  private static final Duration URGENT_PAUSE = Duration.ofMillis(5);

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final long PROGRESS_INTERVAL_MILLIS = 2_000;
  private static final long WARNING_INTERVAL_MILLIS = 30_000;

  /** How long the old groups may stay sealed. It doubles after each timeout, up to 16 s. */
  static final Duration SEAL_TIMEOUT = Duration.ofSeconds(2);

  private static final int MAX_DOUBLINGS = 3;

  /**
   * The round during the seal takes about as long as the one before it. So a copy that has caught
   * up waits for a short round before it seals, but for at most this many rounds.
   */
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
  private final List<Function<Change, CompletionStage<Boolean>>> deletionGuards;

  /** Null unless a regrouping is under way, and this node leads the placement group. */
  private @Nullable Attempt attempt;

  private boolean isPollScheduled;

  /** Is kept across attempts, because it counts how often the regrouping begins again. */
  private StallDetector stallDetector = new StallDetector();

  private volatile Optional<Problem> problem = Optional.empty();

  private Regrouper(
      GroupingSource table,
      EventClient client,
      ReaderHost host,
      Executor blocking,
      long bytesPerSecond,
      List<Function<Change, CompletionStage<Boolean>>> deletionGuards) {
    this.table = table;
    this.client = client;
    this.host = host;
    this.blocking = blocking;
    this.bytesPerSecond = bytesPerSecond;
    this.deletionGuards = deletionGuards;
  }

  /**
   * Starts the regrouper of a node, which from then on follows the table.
   *
   * @param host runs all tasks; its clock must be monotonic
   * @param bytesPerSecond how fast existing data is copied. New writes are copied in addition
   * @param deletionGuards after the switch, the old groups are deleted only when all of these
   *     return true. The archive, for example, may still need their last writes
   */
  public static Regrouper start(
      GroupingSource table,
      EventClient client,
      ReaderHost host,
      Executor blocking,
      long bytesPerSecond,
      List<Function<Change, CompletionStage<Boolean>>> deletionGuards) {
    var regrouper = new Regrouper(table, client, host, blocking, bytesPerSecond, deletionGuards);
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

  /**
   * Starts, advances or drops the attempt, as the table requires. It runs after each change of the
   * table, and polls only during a regrouping, so an idle cluster has no timer.
   */
  private void reconcile() {
    var change = table.grouping().change();
    var driven = change.filter(it -> table.leadsPlacement());
    if (driven.isEmpty()) {
      attempt = null;
    } else if (attempt == null || !attempt.change.to().equals(driven.get().to())) {
      attempt = new Attempt(driven.get());
      attempt.copies.forEach(CopyLoop::beginRound);
    }
    if (attempt != null) {
      attempt.advance();
    }
    // After the switch, the new groups report their own problems, and so does the archive.
    if (driven.filter(it -> it.phase() != Phase.SWITCHED).isEmpty()) {
      stallDetector = new StallDetector();
    }
    problem = stallDetector.problem(host.currentTimeMillis());
    if (problem.isEmpty() && attempt != null && attempt.slowsWrites()) {
      problem = Optional.of(SLOWS_WRITES);
    }
    if (change.isPresent() && !isPollScheduled) {
      isPollScheduled = true;
      host.schedule(
          IDLE_PAUSE,
          () -> {
            isPollScheduled = false;
            reconcile();
          });
    }
  }

  /** This node's work on one set of new groups. A regrouping that begins again has another set. */
  private final class Attempt {
    /**
     * Names the old and the new groups. Its phase is not updated: the table has the current one.
     */
    final Change change;

    /** One for each old group. */
    final List<CopyLoop> copies = new ArrayList<>();

    /** Whether a change of the table, or the check before the deletion, is in flight. */
    boolean isAwaitingReply;

    /**
     * When the percentage was last written to the table. All times are milliseconds of the host.
     */
    long reportedAt = host.currentTimeMillis();

    long warnedAt = host.currentTimeMillis();

    /**
     * The {@link Grouping#step} of the latest seal, which this node first saw at {@link #sealedAt}.
     */
    long sealStep;

    long sealedAt;

    /** How many seals have timed out. Each also postpones {@link #nextSealAt}. */
    int failedSeals;

    long nextSealAt = host.currentTimeMillis();

    Attempt(Change change) {
      this.change = change;
      change.from().numbers().forEach(source -> copies.add(new CopyLoop(this, source)));
    }

    boolean slowsWrites() {
      return !table.grouping().isIn(Phase.SWITCHED)
          && copies.stream().anyMatch(copy -> copy.throttle.limitsWrites());
    }

    /** Moves the table to the next phase, if the copies allow that. */
    void advance() {
      var grouping = table.grouping();
      if (grouping.change().filter(it -> it.to().equals(change.to())).isEmpty()) {
        return;
      }
      if (grouping.isIn(Phase.SEALING) && sealStep != grouping.step()) {
        sealStep = grouping.step();
        sealedAt = host.currentTimeMillis();
        copies.forEach(CopyLoop::beginRound);
      }
      if (isAwaitingReply) {
        return;
      }
      if (grouping.isIn(Phase.SWITCHED)) {
        finishIfUnneeded(grouping);
      } else if (copies.stream()
          .anyMatch(copy -> copy.lastRound.filter(Round::isLost).isPresent())) {
        LOG.warn(
            "The regrouping begins again: the leader of an old group lacks the batches at which the"
                + " copy has stopped.");
        stallDetector.restarted();
        changeTable(grouping, Grouping::restarted);
      } else if (grouping.isIn(Phase.SEALING)) {
        switchOrUnseal(grouping);
      } else {
        sealOrReport(grouping);
      }
    }

    private void sealOrReport(Grouping grouping) {
      var now = host.currentTimeMillis();
      var percent = copies.stream().mapToInt(copy -> copy.percent).sum() / copies.size();
      if (copies.stream().allMatch(CopyLoop::isReadyForSeal) && now >= nextSealAt) {
        changeTable(grouping, Grouping::sealing);
      } else if (percent > grouping.change().orElseThrow().percent()
          && now - reportedAt >= PROGRESS_INTERVAL_MILLIS) {
        reportedAt = now;
        changeTable(grouping, it -> it.copiedTo(percent));
      }
    }

    /**
     * Switches when each old group is copied up to the current seal. An earlier seal does not
     * count, because the group has accepted writes since.
     */
    private void switchOrUnseal(Grouping grouping) {
      var finalRounds =
          copies.stream()
              .flatMap(copy -> copy.lastRound.stream())
              .filter(round -> round.seal() == grouping.step())
              .toList();
      var timeoutMillis = SEAL_TIMEOUT.toMillis() << Math.min(failedSeals, MAX_DOUBLINGS);
      if (finalRounds.size() == copies.size()) {
        // The new groups assign only offsets above all that the old ones have assigned or promised.
        var floor = finalRounds.stream().mapToLong(Round::floor).max().orElseThrow();
        changeTable(grouping, it -> it.switched(floor));
      } else if (host.currentTimeMillis() - sealedAt > timeoutMillis) {
        LOG.warn(
            "The regrouping has not copied the last writes within {} ms, so the old groups serve"
                + " again. It tries again later. Check that all groups have their quorum.",
            timeoutMillis);
        failedSeals++;
        stallDetector.unsealed();
        // The old groups serve most of the time, however often that repeats.
        nextSealAt = host.currentTimeMillis() + 5 * timeoutMillis;
        changeTable(grouping, Grouping::unsealed);
      }
    }

    /**
     * Removes the old groups from the table once all new ones have opened, and all guards agree.
     */
    private void finishIfUnneeded(Grouping grouping) {
      var to = change.to();
      isAwaitingReply = true;
      SourceCopy.all(
              to.numbers(),
              number -> client.ask(to, new ReadState(to.firstSliceOf(number)), TIMEOUT))
          .thenApply(all -> all.stream().noneMatch(it -> it.kind() == GroupState.Kind.FILLING))
          .thenCompose(
              areOpen ->
                  areOpen
                      ? SourceCopy.all(
                          deletionGuards, it -> it.apply(grouping.change().orElseThrow()))
                      : CompletableFuture.completedStage(List.of(false)))
          .whenComplete(
              host.asTask(
                  (answers, failure) -> {
                    isAwaitingReply = false;
                    if (failure != null) {
                      failed(failure);
                    } else if (!answers.contains(false)) {
                      changeTable(grouping, Grouping::finished);
                    }
                  }));
    }

    /** Changes nothing unless the stored table is still in the phase that this node has seen. */
    private void changeTable(Grouping seen, UnaryOperator<Grouping> transition) {
      isAwaitingReply = true;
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
                    isAwaitingReply = false;
                    if (failure != null) {
                      failed(failure);
                    } else if (!stored.equals(seen)) {
                      reconcile();
                    }
                  }));
    }

    void failed(Throwable failure) {
      stallDetector.failed(Causes.reasonOf(failure), host.currentTimeMillis());
      LOG.debug("A step of the regrouping has failed, and is repeated.", failure);
      if (host.currentTimeMillis() - warnedAt >= WARNING_INTERVAL_MILLIS) {
        warnedAt = host.currentTimeMillis();
        LOG.warn("The regrouping waits, and keeps trying. Cause: {}", Causes.reasonOf(failure));
      }
    }
  }

  /** Runs the rounds of one old group, one at a time, and chooses their sizes and pauses. */
  private final class CopyLoop {

    final Attempt owner;
    final SourceCopy source;
    final CopyThrottle throttle = new CopyThrottle();

    /** Empty before the first round, and after one that has failed. */
    Optional<Round> lastRound = Optional.empty();

    int percent;
    boolean isRunning;

    /** Whether the last round took so little time that requests could wait for another like it. */
    boolean wasShort;

    /** How many rounds have reached the end of the old group; 0 while older data remains. */
    int roundsCaughtUp;

    long endedAt = host.currentTimeMillis();

    /** The pause before the current round. If it was zero, the round reads the next part ahead. */
    Duration pause = IDLE_PAUSE;

    /** Counts the rounds. A seal begins one early, and the timer of the pause is then ignored. */
    long roundNumber;

    CopyLoop(Attempt owner, int number) {
      this.owner = owner;
      this.source = new SourceCopy(client, host::execute, blocking, owner.change, number);
    }

    boolean isReadyForSeal() {
      return lastRound.filter(Round::hasCaughtUp).isPresent()
          && roundsCaughtUp > (wasShort ? 0 : MAX_LONG_ROUNDS);
    }

    void beginRound() {
      var grouping = table.grouping();
      if (isRunning || attempt != owner || grouping.isIn(Phase.SWITCHED)) {
        return;
      }
      isRunning = true;
      roundNumber++;
      var began = host.currentTimeMillis();
      if (throttle.limitsWrites()) {
        source.limitWrites(allowedBytes());
      }
      source
          .round(partBytes(), grouping.isIn(Phase.SEALING), pause.isZero(), began)
          .whenComplete(host.asTask((round, failure) -> roundEnded(round, failure, began)));
    }

    private long unfinishedCopies() {
      return owner.copies.stream().filter(it -> it.roundsCaughtUp == 0).count();
    }

    /** This copy's share of the configured rate, in bytes per second. */
    private long rate() {
      return Math.max(1, bytesPerSecond / Math.max(1, unfinishedCopies()));
    }

    /** How much the application may write for each round, while its writes are limited. */
    private int allowedBytes() {
      return unfinishedCopies() == 0
          ? CopyThrottle.FINAL_WRITE_BUDGET_BYTES
          : CopyThrottle.WRITE_BUDGET_BYTES;
    }

    /** How much older data a round copies. A low rate gets small parts, about eight a second. */
    private int partBytes() {
      var share = Math.max(2 * PinnedView.PAGE_BYTES, ROUND_BYTES / owner.copies.size());
      return throttle.limitsWrites() ? share : (int) Math.min(share, 1 + rate() / 8);
    }

    private void roundEnded(@Nullable Round round, @Nullable Throwable failure, long began) {
      var took = host.currentTimeMillis() - began;
      var cycle = began + took - endedAt;
      endedAt += cycle;
      isRunning = false;
      if (attempt != owner) {
        return;
      }
      lastRound = Optional.ofNullable(round);
      wasShort = took <= CopyThrottle.SHORT_ROUND_MILLIS;
      roundsCaughtUp += lastRound.filter(Round::hasCaughtUp).isPresent() ? 1 : 0;
      lastRound.ifPresent(it -> percent = Math.min(99, it.percent()));
      adjustLimit(took, cycle);
      if (failure != null) {
        owner.failed(failure);
      } else if (round.isBehind() && throttle.limitsWrites()) {
        owner.failed(
            new IllegalStateException(
                "The copy falls behind the writes, although it delays them."));
      }
      pause = pauseAfter(took, cycle);
      var current = roundNumber;
      Runnable next =
          () -> {
            if (roundNumber == current) {
              beginRound();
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
      var wasLimited = throttle.limitsWrites();
      lastRound.ifPresentOrElse(
          round -> throttle.roundEnded(round, tookMillis, cycleMillis, allowedBytes()),
          () -> throttle.relax(cycleMillis));
      if (throttle.limitsWrites() && !wasLimited) {
        LOG.warn("{}", SLOWS_WRITES.description());
      } else if (wasLimited && !throttle.limitsWrites()) {
        source.limitWrites(Long.MAX_VALUE);
      }
    }

    /**
     * The pause before the next round.
     *
     * @param tookMillis the duration of the last round
     * @param cycleMillis the same, plus the pause before it
     */
    private Duration pauseAfter(long tookMillis, long cycleMillis) {
      var grouping = table.grouping();
      if (lastRound.isEmpty() || lastRound.get().isLost()) {
        return IDLE_PAUSE;
      } else if (grouping.isIn(Phase.SEALING)) {
        return lastRound.get().seal() == grouping.step() ? IDLE_PAUSE : URGENT_PAUSE;
      }
      var round = lastRound.get();
      var maxPause =
          throttle.limitsWrites() ? 0 : CopyThrottle.maxPauseMillis(round, tookMillis, cycleMillis);
      if (round.hasCaughtUp()) {
        return wasShort && maxPause >= IDLE_PAUSE.toMillis() ? IDLE_PAUSE : URGENT_PAUSE;
      } else if (round.isBehind() && round.writtenBytes() == 0) {
        return URGENT_PAUSE; // The old group's leader has yet to apply what is copied already.
      } else if (round.isBehind() || throttle.limitsWrites()) {
        return Duration.ZERO;
      }
      var forRate = 1000L * round.gainedBytes() / rate() - tookMillis;
      var forApplication = Math.min(maxPause, CopyThrottle.yieldMillis(round, tookMillis));
      return Duration.ofMillis(Math.max(0, Math.max(forRate, forApplication)));
    }
  }
}
