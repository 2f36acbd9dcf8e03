package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.Throttle;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/**
 * Runs the slow maintenance work of the archive (the continuous backup). This work can take hours,
 * so it runs in a different job from the {@link Archiver}'s uploads of new writes. Each periodic
 * <em>run</em> executes the following tasks in sequence, most urgent first:
 *
 * <ol>
 *   <li>{@link ArchiveScrub#checkReported} checks an archived object that has been reported as
 *       damaged.
 *   <li>{@link MissingObjectCheck} looks for objects that should exist according to the catalog
 *       (the archive's table of contents), but are missing.
 *   <li>{@link DrillReportTask} copies the results of restore drills (test restores) into the
 *       catalog.
 *   <li>{@link BaseBackupTask} takes a base backup (a full backup in the archive).
 *   <li>{@link ArchiveExpiry} deletes data that is no longer needed for the retention period.
 *   <li>{@link ArchiveScrub#advance} reads a portion of the archive to find bit rot.
 * </ol>
 *
 * A task receives the current {@link ArchiveCatalog}, and stores its result in the catalog with
 * {@link Archiver#update}. Another node can therefore continue the work after a failover. The tasks
 * run only on the <em>archiver</em>, which is the one node that currently writes to the archive.
 *
 * <p>If a task fails, the remaining tasks still run, and the run then counts as failed. A task can
 * abort the run without a failure by throwing a {@link CancellationException}, for example when
 * this node is no longer the archiver.
 */
final class BackgroundTasks implements BackgroundJob {
  /** One kind of maintenance work, which decides for itself whether it is due. */
  interface Task {
    /**
     * Returns a job that performs the work that is due, or empty if no work is due. The job's steps
     * may throw. If the result is empty, this method must not have requested any change to the
     * catalog, because the next task then starts without waiting for the change to be recorded.
     */
    Optional<BackgroundJob> begin(ArchiveCatalog catalog);
  }

  private enum State {
    /** Waiting for the next run to become due. */
    WAITING,

    /** Running the steps of a task's job. */
    WORKING,

    /**
     * Waiting for the results of the task that has just finished to be recorded in the catalog,
     * because the next task must see those results.
     */
    RECORDING
  }

  private final Archiver archiver;
  private final RetrySchedule schedule;
  private final List<Task> tasks;

  private State state = State.WAITING;

  /** The tasks that the current run has not started yet. */
  private final Deque<Task> remaining = new ArrayDeque<>();

  /** The job of the current task. It is present in the state {@link State#WORKING}. */
  private Optional<BackgroundJob> work = Optional.empty();

  private CompletableFuture<?> recording = new CompletableFuture<>();

  /** The first failure in the current run, if any. */
  private Optional<Throwable> failure = Optional.empty();

  /**
   * Creates the job with all of its tasks.
   *
   * @param throttle limits the rate at which base backups are written and the archive is verified
   */
  BackgroundTasks(
      Archive archive,
      ArchivedCluster cluster,
      Archiver archiver,
      ArchiveSettings settings,
      Archiver.Environment environment,
      RetrySchedule schedule,
      Throttle throttle) {
    this.archiver = archiver;
    this.schedule = schedule;
    var damageCheck = new DamageCheck(archive, archiver);
    var scrub = new ArchiveScrub(archive, archiver, damageCheck, settings, throttle);
    this.tasks =
        List.of(
            scrub::checkReported,
            new MissingObjectCheck(archive, archiver, damageCheck, environment.nanoTime()),
            new DrillReportTask(archive, archiver),
            new BaseBackupTask(archive, cluster, archiver, settings, environment.clock(), throttle),
            new ArchiveExpiry(archive, archiver, damageCheck, settings, throttle),
            scrub::advance);
  }

  @Override
  public Next step() {
    try {
      return switch (state) {
        case WAITING -> schedule.beginIfDue() ? beginRun() : schedule.nextRun();
        case WORKING -> continueTask();
        case RECORDING -> recording.isDone() ? beginNextTask() : Next.when(recording);
      };
    } catch (CancellationException deposed) {
      remaining.clear();
      return endTask();
    } catch (RuntimeException | LinkageError | OutOfMemoryError e) {
      failure = failure.or(() -> Optional.of(e));
      return endTask();
    }
  }

  private Next beginRun() {
    remaining.addAll(tasks);
    failure = Optional.empty();
    return beginNextTask();
  }

  private Next beginNextTask() {
    var catalog = archiver.catalogIfWriting();
    while (catalog.isPresent() && !remaining.isEmpty()) {
      work = remaining.poll().begin(catalog.get());
      if (work.isPresent()) {
        state = State.WORKING;
        return Next.NOW;
      }
    }
    remaining.clear();
    state = State.WAITING;
    return schedule.end(failure);
  }

  private Next continueTask() {
    var next = work.orElseThrow().step();
    return next.equals(Next.END) ? endTask() : next;
  }

  private Next endTask() {
    close();
    state = State.RECORDING;
    recording = archiver.pendingChanges();
    return Next.when(recording);
  }

  @Override
  public void close() {
    var ended = work;
    work = Optional.empty();
    ended.ifPresent(BackgroundJob::close);
  }
}
