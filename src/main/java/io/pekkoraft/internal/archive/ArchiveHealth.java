package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.internal.common.values.ArchiveStatusValue;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Derives a node's {@link ArchiveStatus} from the index that it has read. */
final class ArchiveHealth {
  private static final String AWAITED =
      " Until the archive continues or is turned off, the regrouping can't end, and its old groups"
          + " keep their disk space. After pekko-raft.archive.max-regrouping-delay they are"
          + " deleted, which leaves a gap in the archive.";

  private ArchiveHealth() {}

  /**
   * @param now the steady time
   * @param uptime of the node
   */
  record Times(Instant now, Duration uptime) {}

  static ArchiveStatus of(
      String location,
      Optional<Archiver> archiver,
      Optional<String> problem,
      ArchiveSettings settings,
      Times times) {
    var index = archiver.flatMap(Archiver::confirmed);
    var newest = index.flatMap(Index::newest);
    // The standstill does not depend on a wall clock, so no wrong one can hide an outage.
    var age =
        newest
            .map(
                it ->
                    Collections.max(
                        List.of(
                            Duration.between(it, times.now()),
                            archiver.orElseThrow().standstill())))
            .orElse(times.uptime());
    return new ArchiveStatusValue(
        location,
        newest,
        age.truncatedTo(ChronoUnit.MILLIS),
        problem.map(it -> archiver.filter(Archiver::isAwaited).isPresent() ? it + AWAITED : it),
        archiver.flatMap(Archiver::lastDrill),
        index
            .map(
                it ->
                    warnings(it, archiver.flatMap(Archiver::reportedDamage), settings, times.now()))
            .orElse(List.of()));
  }

  private static List<String> warnings(
      Index index, Optional<Damage> reported, ArchiveSettings settings, Instant now) {
    var warnings = new ArrayList<String>();
    reported.map(Damage::reason).ifPresent(warnings::add);
    index
        .inventory()
        .lastLoss()
        .filter(
            it ->
                index.elapsedMillis() - it.elapsedMillis() < settings.minBaseInterval().toMillis())
        .ifPresent(loss -> warnings.add(loss.reason()));
    if (index.current().isPresent() && !index.timeline().endsCertain()) {
      warnings.add(
          "The archive's newest times are uncertain, because a clock has jumped or the nodes"
              + " disagree. A restore without --time, or with --offset, has these writes.");
    }
    if (ArchiveScrub.isLate(index, settings)) {
      warnings.add(
          "A pass of the archive's scrub takes longer than pekko-raft.archive.scrub-interval, so"
              + " damage is found later. Raise that interval, or"
              + " pekko-raft.event-store.copy-rate.");
    }
    var delay = Expiry.delay(index, settings, now);
    if (!delay.isZero()) {
      warnings.add(
          "The archive's expiry is "
              + delay.toHours()
              + " h late, so deleted data stays longer. Only the time counts in which a node has"
              + " run, and a base that has failed its drill replaces no older one.");
    }
    return warnings;
  }
}
