package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import java.util.ArrayDeque;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies new {@link DrillReport}s into the catalog, from where the status of each node shows them.
 * After a failure, the tested base backup lets no older one expire, and a new one is taken at once.
 *
 * <p>The catalog has the last result that was copied. So a new archiver reads the reports from the
 * newest back to that one, and no report is missed or applied twice. Not thread-safe.
 */
final class DrillReportTask implements BackgroundTasks.Task {
  private static final Logger LOG = LoggerFactory.getLogger(DrillReportTask.class);

  private final Archive archive;
  private final Archiver archiver;

  /** The generation for which {@code copied} is valid. A new one may be in an emptied location. */
  private Optional<ArchiveGeneration> generation = Optional.empty();

  /** The number of the last report that the catalog is known to have. */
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
    return Optional.of(
        () -> {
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
