package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import java.util.ArrayDeque;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background task that copies new {@link DrillReport}s into the {@link ArchiveCatalog}, so that
 * the status of every node shows the latest result. Each report describes a restore drill, which is
 * a test restore from the archive (the cluster's continuous backup). If a drill has failed, this
 * task requests a new base backup (a full backup in the archive), and {@link ArchiveExpiry} does
 * not accept the tested backup as a replacement for older backups.
 *
 * <p>The catalog contains the last result that was copied. A node that has just become the archiver
 * (the node that writes the archive) reads the reports backward from the newest until it reaches
 * that result, and then copies the newer reports. This class is not thread-safe.
 */
final class DrillReportTask implements BackgroundTasks.Task {
  private static final Logger LOG = LoggerFactory.getLogger(DrillReportTask.class);

  private final Archive archive;
  private final Archiver archiver;

  /**
   * The {@link ArchiveGeneration} (a period in which one node writes the archive) for which {@link
   * #copied} is valid. In a new generation, {@code copied} must be determined again, because the
   * archive location may have been emptied in between.
   */
  private Optional<ArchiveGeneration> generation = Optional.empty();

  /** The number of the last report that is known to have been copied into the catalog. */
  private long copied;

  DrillReportTask(Archive archive, Archiver archiver) {
    this.archive = archive;
    this.archiver = archiver;
  }

  @Override
  public Optional<BackgroundJob> begin(ArchiveCatalog catalog) {
    var current = Optional.of(catalog.generation());
    if (generation.equals(current) && !archive.has(DrillReport.objectOf(copied + 1))) {
      return Optional.empty();
    }
    var last = DrillReport.last(archive);
    var pending = new ArrayDeque<DrillReport>();
    for (var number = last; number > 0; number--) {
      var report = DrillReport.read(archive, number);
      if (report.isPresent()
          && report.map(DrillReport::result).equals(catalog.inventory().lastDrill())) {
        break;
      }
      report.ifPresent(pending::addFirst);
    }
    if (pending.isEmpty()) {
      generation = current;
      copied = last;
      return Optional.empty();
    }
    return Optional.of(() -> {
      pending.forEach(report -> copy(report, catalog.generation()));
      return BackgroundJob.Next.END;
    });
  }

  private void copy(DrillReport report, ArchiveGeneration own) {
    report.failure().ifPresent(reason -> LOG.error("A restore drill has failed. {}", reason));
    report.damage().ifPresent(archiver::reportDamage);
    archiver.update(
        own,
        inventory -> {
          var recorded = inventory.withDrill(report.base(), report.result());
          return report.failure().isEmpty() ? recorded : recorded.withBaseRequestedIn(own.number());
        });
  }
}
