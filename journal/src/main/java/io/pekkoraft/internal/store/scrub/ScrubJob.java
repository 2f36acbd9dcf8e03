package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background job that runs the checks of the {@link Scrub} when they are due, and limits their
 * read rate. The scrub verifies the node's stored data in the background, and a <em>pass</em> is
 * one run of all its checks.
 *
 * <p>The work is divided into {@link Task}s. Each task is either <em>resting</em> (waiting for its
 * next run) or running. The running tasks take turns step by step, so a scrub pass that lasts many
 * hours does not block the other tasks. A pass requested through {@link Scrub#runPass} takes
 * priority over all tasks.
 */
final class ScrubJob implements BackgroundJob {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);

  /**
   * The time between two periodic saves of the scrub's position, unless the scrub's interval is
   * shorter. There are no such saves if periodic passes are disabled. After a restart, the scrub
   * continues from the position that was saved last.
   */
  private static final Duration SAVE_INTERVAL = Duration.ofMinutes(1);

  private static final Duration WAL_RECHECK = Duration.ofSeconds(30);

  private enum Task {
    /**
     * Runs the checks of the current scrub pass that have not been completed yet. If a new pass is
     * due, this task normally starts that pass first.
     */
    PASS,

    /**
     * Compares the replicas that have recently been copied from another node with the other
     * replicas of their groups. When replicas differ, the majority decides which data is correct. A
     * copied replica would repeat any corruption of its source, so it does not count toward that
     * majority at first. It counts once a comparison has confirmed its data. This task runs that
     * comparison without waiting for the next pass, unless periodic passes are disabled.
     */
    COPIES,

    /**
     * Checks this node's damaged write-ahead log again. Once the Raft peers that keep their entries
     * in that log have taken new snapshots, they normally no longer need the damaged part, and the
     * check can repair the log.
     */
    DAMAGED_WAL
  }

  private record Running(Task task, CheckSequence checks) {}

  private final NodeChecks checks;
  private final ScrubStatus status;
  private final LongSupplier nanoTime;
  private final Throttle throttle;

  /** The schedule of the periodic passes, or empty if they are disabled. */
  private final Optional<ScrubSchedule> schedule;

  /**
   * The delay before the first run of a task, and between two runs. {@code DAMAGED_WAL} uses {@link
   * #WAL_RECHECK} instead.
   */
  private final Duration rest;

  private final Duration savePeriod;

  /**
   * The tasks that are not running, each with the {@link #nanoTime} value at which its next run is
   * due.
   */
  private final Map<Task, Long> resting = new EnumMap<>(Task.class);

  private final Deque<Running> running = new ArrayDeque<>();
  private final Deque<CheckSequence> requested = new ArrayDeque<>();

  /**
   * The state of the pass that was loaded at startup: how long the node has run since that pass
   * started, and which checks are unfinished. If periodic passes are disabled, this state is saved
   * again unchanged.
   */
  private final ScrubPosition.Pass saved;

  private long nextSaveNanos;
  private long throttledUntilNanos;

  /**
   * True once the task {@code PASS} has run in this process. Its first run resumes a pass that a
   * restart has interrupted, if there is such a pass.
   */
  private boolean hasResumed;

  /**
   * Creates the job. This constructor blocks while it reads the scrub's saved position from disk.
   */
  ScrubJob(Scrub.Settings settings, NodeChecks checks, LongSupplier nanoTime) {
    this.checks = checks;
    this.status = checks.status();
    this.nanoTime = nanoTime;
    this.throttle = new Throttle(settings.rate(), nanoTime);
    this.saved = checks.position().load();
    this.schedule = settings.interval().map(interval -> new ScrubSchedule(settings, saved));
    var interval = settings.interval().orElse(Scrub.SOON);
    this.rest = Collections.min(List.of(interval, Scrub.SOON));
    this.savePeriod = Collections.min(List.of(interval, SAVE_INTERVAL));
    this.throttledUntilNanos = nanoTime.getAsLong();
    this.nextSaveNanos = after(savePeriod);
    List.of(Task.values()).forEach(this::rest);
  }

  private long after(Duration time) {
    return nanoTime.getAsLong() + time.toNanos();
  }

  private long nanosUntil(long time) {
    return time - nanoTime.getAsLong();
  }

  private void rest(Task task) {
    resting.put(task, after(task == Task.DAMAGED_WAL ? WAL_RECHECK : rest));
  }

  /** Queues an additional pass that runs without a rate limit. See {@link Scrub#runPass}. */
  CompletableFuture<Boolean> requestPass() {
    var pass = new CheckSequence(checks.names(), checks::begin, name -> {});
    requested.add(pass);
    return pass.result().whenComplete((hasEnded, failure) -> countPass(hasEnded));
  }

  private void countPass(boolean hasEnded) {
    if (hasEnded) {
      status.passEnded();
    }
  }

  Done savePosition() {
    checks.position().save(schedule.map(ScrubSchedule::pass).orElse(saved));
    return Done.done();
  }

  @Override
  public Next step() {
    if (nanosUntil(nextSaveNanos) <= 0) {
      nextSaveNanos = after(savePeriod);
      schedule.ifPresent(this::keepTime);
    }
    if (!requested.isEmpty()) {
      return stepRequested();
    }
    for (var task : List.copyOf(resting.keySet())) {
      if (nanosUntil(resting.get(task)) <= 0) {
        begin(task);
      }
    }
    if (!running.isEmpty() && nanosUntil(throttledUntilNanos) <= 0) {
      return stepRunning();
    }
    var nanos =
        resting.values().stream()
            .mapToLong(this::nanosUntil)
            .reduce(nanosUntil(nextSaveNanos), Math::min);
    return Next.after(
        Duration.ofNanos(
            running.isEmpty() ? nanos : Math.min(nanos, nanosUntil(throttledUntilNanos))));
  }

  private Next stepRequested() {
    var next = requested.element().step(status::read);
    if (next.equals(Next.END)) {
      requested.remove();
      return Next.NOW;
    }
    return next;
  }

  private Next stepRunning() {
    var next = running.element().checks().step(this::onRead);
    if (next.equals(Next.END)) {
      rest(running.remove().task());
      return Next.NOW;
    }
    if (next.equals(Next.NOW)) {
      running.add(running.remove());
    }
    return next;
  }

  private void onRead(int bytes) {
    status.read(bytes);
    throttledUntilNanos = after(throttle.pauseAfter(bytes));
  }

  private void begin(Task task) {
    rest(task);
    try {
      var sequence =
          switch (task) {
            case PASS -> schedule.map(this::openChecks);
            case COPIES -> schedule.map(this::copies);
            case DAMAGED_WAL ->
                status
                    .walDamage()
                    .map(it ->
                        new CheckSequence(List.of(ScrubStatus.WAL), checks::begin, name -> {}));
          };
      if (sequence.isPresent()) {
        resting.remove(task);
        running.add(new Running(task, sequence.get()));
      }
    } catch (StoreException e) {
      LOG.info("The scrub could not list the replicas, and will try again: {}", e.toString());
    }
  }

  private CheckSequence openChecks(ScrubSchedule passes) {
    var isInterrupted = !hasResumed && !passes.pass().open().isEmpty();
    hasResumed = true;
    if (isInterrupted || passes.beginIfDue(checks.names())) {
      adjustRate(passes);
    }
    checks.forgetFormerReplicas();
    return new CheckSequence(
        passes.pass().open(),
        checks::begin,
        name -> {
          passes.ended(name);
          countPass(passes.pass().open().isEmpty());
        });
  }

  private CheckSequence copies(ScrubSchedule passes) {
    return new CheckSequence(
        checks.comparisons(),
        name -> {
          var check = checks.beginIfCopy(name);
          // Recompute the read rate, which depends on the size of the store. The store may have
          // been empty when the pass started, before this replica was copied.
          check.ifPresent(it -> adjustRate(passes));
          return check;
        },
        name -> {});
  }

  private void adjustRate(ScrubSchedule passes) {
    try {
      throttle.setRate(passes.plan(checks.bytesOfPass()));
    } catch (StoreException e) {
      LOG.info(
          "The scrub could not determine the size of the stored data, and keeps its current read"
              + " rate: {}",
          e.toString());
    }
  }

  private void keepTime(ScrubSchedule passes) {
    passes.elapse(savePeriod);
    var late = passes.adviceIfLate();
    if (status.late().isEmpty()) {
      late.ifPresent(it -> LOG.warn("The scrub does not finish within its interval. {}", it));
    }
    status.setLate(late);
    try {
      savePosition();
    } catch (StoreException | StorageEngine.Failure e) {
      LOG.debug("The scrub could not save its position, because the disk has failed.", e);
    }
  }
}
