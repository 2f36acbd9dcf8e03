package io.pekkoraft.internal.erasure;

import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.eventstore.replica.PendingErasure;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * Places the oldest pending deletion on the monotonic clock, so that no jump of the time postpones
 * its erasure. All instants here are of that clock.
 *
 * @param seen when the node first saw the deletion's mark
 * @param seenMicros the reading of the time at that moment
 * @param known the time of the deletion by its mark; no later jump moves it. Alerts use it
 * @param doubted when the node first saw a mark of unknown or future time
 * @param assumed the earliest time that any clock suggests. The erasure uses it
 */
record DeletionAge(
    PendingErasure pending,
    Instant seen,
    long seenMicros,
    Instant known,
    Optional<Instant> doubted,
    Instant assumed) {

  /**
   * @param before the result of the last call since the last pass
   */
  static DeletionAge of(
      PendingErasure pending,
      Optional<DeletionAge> before,
      Deadline deadline,
      ClusterClock.Moment time,
      Instant now) {
    var steady = Instant.EPOCH.plus(time.baselineMicros(), ChronoUnit.MICROS);
    var age =
        pending.since().isBefore(steady)
            ? Duration.between(pending.since(), steady)
            : Duration.ZERO;
    var seen = before.map(DeletionAge::seen).orElse(now);
    long seenMicros = before.map(DeletionAge::seenMicros).orElse(time.micros());
    var known =
        before
            .map(
                it ->
                    it.pending.since().equals(pending.since())
                        ? it.known
                        : earlier(it.known, now.minus(age)))
            .orElse(now.minus(age));
    var isInDoubt = pending.latestMark().isAfter(steady.plus(ClusterClock.MAX_SKEW));
    var doubted =
        before.flatMap(DeletionAge::doubted).or(() -> Optional.of(now).filter(it -> isInDoubt));
    // The monotonic clock stands still while a machine is suspended.
    var jump =
        Duration.of(time.micros() - seenMicros, ChronoUnit.MICROS)
            .minus(Duration.between(seen, now));
    var assumed = earlier(earlier(known, known.minus(jump)), now.minus(age));
    return new DeletionAge(
        pending,
        seen,
        seenMicros,
        known,
        doubted,
        earlier(assumed, doubted.map(deadline::assumedInDoubt).orElse(assumed)));
  }

  private static Instant earlier(Instant one, Instant other) {
    return one.isBefore(other) ? one : other;
  }
}
