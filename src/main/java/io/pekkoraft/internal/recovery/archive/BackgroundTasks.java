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
 * Runs the archiver's slow work, which may take hours, in another job than the uploads of segments.
 * A <em>run</em> takes the tasks one after the other, the most urgent first:
 *
 * <ol>
 *   <li>{@link ArchiveScrub#checkReported} checks damage that an operator's command has found.
 *   <li>{@link MissingObjectCheck} looks for deleted objects.
 *   <li>{@link DrillReportTask} takes the results of restore drills into the catalog.
 *   <li>{@link BaseBackupTask} takes a base backup.
 *   <li>{@link ArchiveExpiry} deletes what the retention no longer needs.
 *   <li>{@link ArchiveScrub#advance} reads a part of the archive to find bit rot.
 * </ol>
 *
 * <p>A task reads from the {@link ArchiveCatalog} what is due, and stores its result there with
 * {@link Archiver#update}. So the next archiver continues after a failover. On the other nodes, the
 * tasks do nothing.
 *
 * <p>If a task fails, the others still run, and the run then counts as failed. A task ends the run
 * quietly with a {@link CancellationException}, for example when this node is no longer the
 * archiver.
 */
final class BackgroundTasks implements BackgroundJob {
  /** Finds out what is due. */
  interface Task {
    /**
     * Returns the steps of the work, which may throw. If it is empty, nothing is due, and the task
     * must not have changed the catalog.
     */
    Optional<BackgroundJob> begin(ArchiveCatalog catalog);
  }

  private enum State {
    /** Between two runs. */
    WAITING,

    /** A task takes its steps. */
    WORKING,

    /** For the catalog that has the results of that task. The next task must see them. */
    RECORDING
  }

  private final Archiver archiver;
  private final RetrySchedule schedule;
  private final List<Task> tasks;

  private State state = State.WAITING;

  /** The tasks that the run has not begun yet. */
  private final Deque<Task> remaining = new ArrayDeque<>();

  /** Present in the state {@link State#WORKING}. */
  private Optional<BackgroundJob> work = Optional.empty();

  private CompletableFuture<?> recording = new CompletableFuture<>();

  /** The first failure of the run. */
  private Optional<Throwable> failure = Optional.empty();

  /**
   * @param throttle limits the reads and writes of base backups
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
