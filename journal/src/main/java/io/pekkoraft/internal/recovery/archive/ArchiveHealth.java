package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.internal.core.common.values.ArchiveStatusValue;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Builds the {@link ArchiveStatus} that operators see in {@code ctl status}, the console and the
 * metrics, from the state of a node's {@link Archiver}. The status shows how up to date the archive
 * (the continuous backup) is, and includes warnings, for example if objects in the archive are
 * damaged or the deletion of old backups is overdue.
 */
final class ArchiveHealth {
  private ArchiveHealth() {}

  /**
   * The current readings of the node's clocks.
   *
   * @param now the wall-clock time, checked against the clocks of the other nodes (see {@code
   *     ClusterClock}). If the clocks suddenly jump, this time normally ignores the jump for 15
   *     minutes
   * @param uptime the time since the node started
   */
  record Times(Instant now, Duration uptime) {}

  /**
   * Returns the current status of the archive as this node sees it. This method does not block.
   *
   * @param problem the reason why one of the archive's background jobs, such as the periodic upload
   *     of new writes, failed in its last run, or empty if there was no such failure
   */
  static ArchiveStatus of(
      String location,
      Archiver archiver,
      ArchivedCluster cluster,
      Optional<String> problem,
      ArchiveSettings settings,
      Times times) {
    var status = archiver.status();
    var catalog = status.confirmed();
    var newest = catalog.flatMap(ArchiveCatalog::newest);
    // Use the larger of two measures: the age of the latest state that can be restored, and the
    // time since this node last saw the archive advance. The second measure comes from the
    // monotonic clock, so a wrong wall clock cannot hide an outage.
    var age =
        newest
            .map(it ->
                Collections.max(
                    List.of(Duration.between(it, times.now()), archiver.timeSinceProgress())))
            .orElse(times.uptime());
    return new ArchiveStatusValue(
        location,
        newest,
        age.truncatedTo(ChronoUnit.MILLIS),
        problem.or(() -> status.refusal().map(Throwable::getMessage)),
        status.refusal().isPresent(),
        status.lastDrill(),
        catalog
            .map(it -> warnings(it, archiver, cluster, settings, times.now()))
            .orElse(List.of()));
  }

  private static List<String> warnings(
      ArchiveCatalog catalog,
      Archiver archiver,
      ArchivedCluster cluster,
      ArchiveSettings settings,
      Instant now) {
    var warnings = new ArrayList<String>();
    archiver.reportedDamage().map(ArchiveDamage::reason).ifPresent(warnings::add);
    catalog
        .inventory()
        .lastLoss()
        .filter(it ->
            catalog.elapsedMillis() - it.elapsedMillis() < settings.minBaseInterval().toMillis())
        .ifPresent(loss -> warnings.add(loss.reason()));
    catalog.inventory().bases().stream()
        .filter(base -> !base.isMissing())
        .reduce((_, newer) -> newer)
        .map(BaseBackup::silentNodes)
        .filter(nodes -> !nodes.isEmpty())
        .filter(nodes -> cluster.mayBeSilent(nodes) || cluster.hasPlainGroups())
        .ifPresent(nodes ->
            warnings.add(
                "The newest base backup lacks any plain group that runs only on the nodes "
                    + nodes
                    + ", because they did not answer or had not spawned it. The archive adds such"
                    + " groups once these nodes are reachable, run release 0.5.0 or later, have the"
                    + " cluster module, and have spawned or deleted each group of which they have"
                    + " data."));
    if (catalog.currentChain().isPresent() && !catalog.times().isNewestTrusted()) {
      warnings.add(
          "The archive's newest times are uncertain, because a clock has jumped or the nodes'"
              + " clocks disagree. The writes of that period can still be restored without --time,"
              + " or with --offset.");
    }
    if (ArchiveScrub.isLate(catalog, settings)) {
      warnings.add(
          "The archive's scrub takes longer than a week to check the whole archive, so damage is"
              + " found later than intended. Raise pekko-raft.event-store.copy-rate.");
    }
    var delay = ArchiveExpiry.delay(catalog, archiver.periods().retention(), now);
    if (!delay.isZero()) {
      warnings.add(
          "The archive's expiry is "
              + delay.toHours()
              + " h late, so deleted data stays in old backups longer than the retention. The"
              + " retention counts only the time during which a node was running, and a base backup"
              + " that has failed its restore drill does not replace an older base backup.");
    }
    return warnings;
  }
}
