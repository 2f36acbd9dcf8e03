package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.store.replica.PendingErasure;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * An estimate of the time of the oldest deletion whose data this node has not yet erased from its
 * files. Deleted data must be erased within a configured deadline. {@link ErasureJob} uses the
 * estimate to decide when to start erasing, and to report a missed deadline.
 *
 * <p>The event store records a timestamp for the deletion. Comparing that timestamp with the wall
 * clock is unsafe: if the clock were set back by a year, the erasure would be postponed by a year.
 * The node therefore converts the timestamp to its monotonic clock when it first sees the deletion.
 * All instants in this record, except those in {@code pending}, refer to the monotonic clock.
 *
 * <p>An early erasure only costs extra work, whereas a late erasure misses the promised deadline.
 * The {@link ErasureSchedule} therefore uses the earliest deletion time that the wall clock or the
 * monotonic clock suggests, while the alert for a missed deadline ignores later clock jumps. For
 * example, if the time jumps 8 days ahead an hour after a deletion, the node erases immediately,
 * but does not report that it has missed a deadline of 7 days.
 *
 * <p>If a deletion's timestamp is in the future by more than the tolerated clock skew, its age is
 * <em>unknown</em>. The deadline may then be near, so the node assumes a deletion time that makes
 * the erasure due within minutes (see {@link ErasureSchedule#assumedDeletionTime}). If {@link
 * ClusterClock} did not trust the time at which a deletion happened, for example just after a clock
 * jump, the event store may deliberately record a future timestamp to cause such an early erasure.
 *
 * @param pending the wall-clock timestamps of the deletions, as recorded by the event store
 * @param firstSeenAt when the node first saw a deletion that it has not erased yet
 * @param firstSeenMicros the cluster time (the wall-clock time that a majority of the nodes
 *     confirms, see {@link ClusterClock}) at {@code firstSeenAt}, in microseconds. Later clock
 *     jumps are measured from this value
 * @param deletedAt the deletion's timestamp converted to the monotonic clock, which later clock
 *     jumps do not affect. The alert uses this value
 * @param ageUnknownSince when the node first saw a deletion whose age is unknown, or empty if it
 *     has seen no such deletion
 * @param earliestDeletedAt the earliest deletion time that either clock suggests or that is assumed
 *     for a deletion of unknown age. It is never after {@code deletedAt}. The schedule uses this
 *     value
 */
record DeletionAge(
    PendingErasure pending,
    Instant firstSeenAt,
    long firstSeenMicros,
    Instant deletedAt,
    Optional<Instant> ageUnknownSince,
    Instant earliestDeletedAt) {
  /**
   * Computes a new estimate from the event store's current timestamps and the previous estimate.
   * The age of a deletion is measured against the <em>baseline time</em> of {@link ClusterClock}.
   * Most of the time, the baseline time equals the cluster time. If the wall clocks jump, however,
   * the baseline time normally follows only after the new time has lasted for a while.
   *
   * @param before the previous estimate, or empty if there is none, as after the node has started
   *     or has completed an erasure pass (one rewrite of its files)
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
            .map(it ->
                it.pending.since().equals(pending.since())
                    ? it.deletedAt
                    : earlier(it.deletedAt, now.minus(age)))
            .orElse(now.minus(age));
    var isAgeUnknown = pending.latestMark().isAfter(baseline.plus(ClusterClock.MAX_SKEW));
    var ageUnknownSince =
        before
            .flatMap(DeletionAge::ageUnknownSince)
            .or(() -> Optional.of(now).filter(it -> isAgeUnknown));
    // Measure how far the cluster time has advanced beyond the monotonic clock. This difference may
    // be real elapsed time, because the monotonic clock stops while a machine is suspended.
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
