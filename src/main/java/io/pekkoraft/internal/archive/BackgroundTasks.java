package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.backup.GroupViews;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/**
 * Runs the archiver's slow work, which may take hours, on another thread than the uploads of
 * segments. The tasks run one after the other, the most urgent first:
 *
 * <ol>
 *   <li>{@link ArchiveScrub#checkReported} checks damage that an operator's command has found.
 *   <li>{@link MissingObjectCheck} looks for deleted objects.
 *   <li>{@link BaseBackupTask} takes a base backup.
 *   <li>{@link Drill} tests the restore of a new base backup.
 *   <li>{@link Expiry} deletes what the retention no longer needs.
 *   <li>{@link ArchiveScrub#advance} reads a part of the archive to find bit rot.
 * </ol>
 *
 * <p>A task reads from the {@link Catalog} what is due, and stores its result there with {@link
 * Archiver#update}. So the next archiver continues after a failover. On the other nodes, the tasks
 * do nothing. Not thread-safe.
 */
final class BackgroundTasks {
  private final Archiver archiver;
  private final List<Consumer<Catalog>> tasks;

  /**
   * @param throttle gets the size of each part of a base backup that is read or written, and may
   *     pause
   * @param maxDrillKeys see {@link Drill}
   */
  BackgroundTasks(
      Archive archive,
      ArchivedCluster cluster,
      Archiver archiver,
      ArchiveSettings settings,
      Archiver.Environment environment,
      IntConsumer throttle,
      Supplier<GroupViews> views,
      int maxDrillKeys) {
    this.archiver = archiver;
    var clock = environment.clock();
    var damageCheck = new DamageCheck(archive, archiver);
    var scrub = new ArchiveScrub(archive, archiver, damageCheck, settings, throttle);
    this.tasks =
        List.of(
            scrub::checkReported,
            new MissingObjectCheck(archive, archiver, damageCheck, environment.nanoTime())
                ::runIfDue,
            new BaseBackupTask(archive, cluster, archiver, settings, clock, throttle)::takeIfDue,
            new Drill(archive, views, archiver, damageCheck, clock, throttle, maxDrillKeys)
                ::advance,
            new Expiry(archive, archiver, damageCheck, settings, throttle)::runIfDue,
            scrub::advance);
  }

  /**
   * Does what is due. Blocks. If a task fails, the others still run, and the first failure is
   * thrown at the end. A task ends the run quietly with a {@link CancellationException}, for
   * example when this node is no longer the archiver.
   */
  void run() {
    RuntimeException failure = null;
    for (var task : tasks) {
      try {
        archiver.catalogIfWriting().ifPresent(task);
      } catch (CancellationException deposed) {
        return;
      } catch (RuntimeException e) {
        failure = failure == null ? e : failure;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }
}
