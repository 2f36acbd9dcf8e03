package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.store.replica.PendingErasure;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * Estimates when the oldest deletion happened that this node has not erased yet.
 *
 * <p>The store has a timestamp for it. But comparing that with the wall clock would postpone the
 * erasure by a year if the clock were set back by a year. So the node converts the timestamp to the
 * monotonic clock when it first sees it. All instants here are of that clock.
 *
 * <p>An early erasure only costs work, whereas a late one breaks a promise. So the schedule uses
 * the earliest time that any clock suggests, and the alert does not. For example, if the time jumps
 * 8 days ahead an hour after a deletion, the node erases at once, but does not report a missed
 * deadline of 7 days.
 *
 * @param pending the timestamps from the store
 * @param firstSeenAt when the node first saw a pending deletion
 * @param firstSeenMicros the cluster time at that moment, from which later jumps are measured
 * @param deletedAt the converted timestamp, which no later jump moves. The alert uses it
 * @param ageUnknownSince when the node first saw a deletion with an uncertain or future timestamp
 * @param earliestDeletedAt never after {@code deletedAt}. The schedule uses it
 */
record DeletionAge(
    PendingErasure pending,
    Instant firstSeenAt,
    long firstSeenMicros,
    Instant deletedAt,
    Optional<Instant> ageUnknownSince,
    Instant earliestDeletedAt) {
  /**
   * Updates the estimate.
   *
   * @param before the previous estimate; empty after a start or a pass
   */
  static DeletionAge of(
      PendingErasure pending,
      Optional<DeletionAge> before,
      ErasureSchedule schedule,
      ClusterClock.Moment time,
      Instant now) {
    var baseline = Instant.EPOCH.plus(time.baselineMicros(), ChronoUnit.MICROS);
    var age =
        pending.since().isBefore(baseline)
            ? Duration.between(pending.since(), baseline)
            : Duration.ZERO;
    var firstSeenAt = before.map(DeletionAge::firstSeenAt).orElse(now);
    long firstSeenMicros = before.map(DeletionAge::firstSeenMicros).orElse(time.micros());
    var deletedAt =
        before
            .map(
                it ->
                    it.pending.since().equals(pending.since())
                        ? it.deletedAt
                        : earlier(it.deletedAt, now.minus(age)))
            .orElse(now.minus(age));
    var isAgeUnknown = pending.latestMark().isAfter(baseline.plus(ClusterClock.MAX_SKEW));
    var ageUnknownSince =
        before
            .flatMap(DeletionAge::ageUnknownSince)
            .or(() -> Optional.of(now).filter(it -> isAgeUnknown));
    // The monotonic clock stands still while a machine is suspended.
    var jump =
        Duration.of(time.micros() - firstSeenMicros, ChronoUnit.MICROS)
            .minus(Duration.between(firstSeenAt, now));
    var earliestDeletedAt = earlier(earlier(deletedAt, deletedAt.minus(jump)), now.minus(age));
    return new DeletionAge(
        pending,
        firstSeenAt,
        firstSeenMicros,
        deletedAt,
        ageUnknownSince,
        earlier(
            earliestDeletedAt,
            ageUnknownSince.map(schedule::assumedDeletionTime).orElse(earliestDeletedAt)));
  }

  private static Instant earlier(Instant one, Instant other) {
    return one.isBefore(other) ? one : other;
  }
}
