package io.pekkoraft.internal.recovery.archive;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Combines the {@link ArchivePeriods} of the nodes that can write the archive. Otherwise one node
 * with a retention of 7 days would delete the backups that all other nodes keep for 90 days, as
 * soon as it became the archiver. The longest retention and the shortest base interval apply.
 *
 * @param retentionNanos when a node last reported {@code retention}, by the monotonic clock
 */
@NullMarked
record PeriodsInEffect(Duration retention, long retentionNanos, Duration baseInterval) {
  /** How long a reported retention applies, so that it outlasts a restart of its node. */
  private static final Duration MEMORY = Duration.ofDays(1);

  static PeriodsInEffect of(ArchivePeriods own, long nowNanos) {
    return new PeriodsInEffect(
        Duration.ofMillis(own.retentionMillis()),
        nowNanos,
        Duration.ofMillis(own.baseIntervalMillis()));
  }

  /** Returns the periods after a round in which the other nodes have sent {@code reports}. */
  PeriodsInEffect after(ArchivePeriods own, List<ArchiveReport> reports, long nowNanos) {
    List<ArchivePeriods> others = reports.stream().flatMap(it -> it.periods().stream()).toList();
    Duration longest =
        Duration.ofMillis(
            others.stream()
                .mapToLong(ArchivePeriods::retentionMillis)
                .reduce(own.retentionMillis(), Math::max));
    Duration shortest =
        Duration.ofMillis(
            others.stream()
                .mapToLong(ArchivePeriods::baseIntervalMillis)
                .reduce(own.baseIntervalMillis(), Math::min));
    return longest.compareTo(retention) < 0 && nowNanos - retentionNanos < MEMORY.toNanos()
        ? new PeriodsInEffect(retention, retentionNanos, shortest)
        : new PeriodsInEffect(longest, nowNanos, shortest);
  }
}
