package io.pekkoraft.internal.archive;

import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * The archiver's work that may take hours, and so runs beside its rounds. Each task takes what is
 * due from the {@link Index}, so any node can continue it. Not thread-safe.
 */
final class Maintenance {
  private final Groups groups;
  private final Archiver archiver;
  private final List<Consumer<Index>> tasks;

  /**
   * @param throttle gets the size of each part of a base that is read or written, and may pause
   * @param maxDrillKeys see {@link Drill}
   */
  Maintenance(
      Archive archive,
      Groups groups,
      Archiver archiver,
      ArchiveSettings settings,
      Archiver.Environment environment,
      IntConsumer throttle,
      int maxDrillKeys) {
    this.groups = groups;
    this.archiver = archiver;
    var clock = environment.clock();
    var patrol = new Patrol(archive, archiver, environment.nanoTime());
    var scrub = new ArchiveScrub(archive, archiver, patrol, settings, throttle);
    this.tasks =
        List.of(
            scrub::checkReported,
            patrol::runIfDue,
            new BaseBackups(archive, groups, archiver, settings, clock, throttle)::takeIfDue,
            new Drill(archive, groups, archiver, patrol, clock, throttle, maxDrillKeys)::advance,
            new Expiry(archive, archiver, patrol, settings, throttle)::runIfDue,
            scrub::advance);
  }

  /** Does what is due. A task that fails does not hold up the others. Blocks. */
  void run() {
    var layout = groups.grouping().layout();
    RuntimeException failure = null;
    for (var task : tasks) {
      try {
        archiver.written().ifPresent(task);
      } catch (CancellationException deposed) {
        return;
      } catch (RuntimeException e) {
        failure = failure == null ? e : failure;
      }
    }
    // A regrouping takes away the groups that a task reads. The next run reads the new ones.
    if (failure != null && layout.equals(groups.grouping().layout())) {
      throw failure;
    }
  }
}
