package io.pekkoraft.internal.eventstore.regroup;

import io.pekkoraft.admin.Problem;
import java.util.Optional;

/**
 * Decides when to warn the operator that a regrouping is stuck. The percentage of the copy can't
 * tell, because in a large store it stands still for minutes. One failure can't either, because
 * each election causes some. So a regrouping counts as stuck when its requests have kept failing
 * for a minute, or when it has lifted its seal or begun again three times. Not thread-safe.
 */
final class StallDetector {

  static final long STUCK_AFTER_MILLIS = 60_000;

  /** Longer than a step takes to time out, so that the failures of one outage are one series. */
  static final long FORGET_AFTER_MILLIS = 30_000;

  static final int STUCK_AFTER_REPEATS = 3;

  /** The latest series of failures, in which no gap exceeds {@link #FORGET_AFTER_MILLIS}. */
  private Optional<Failures> failures = Optional.empty();

  private int liftedSeals;
  private int restarts;

  private record Failures(long firstMillis, long lastMillis, String cause) {}

  void failed(String cause, long nowMillis) {
    var first = recent(nowMillis).map(Failures::firstMillis).orElse(nowMillis);
    failures = Optional.of(new Failures(first, nowMillis, cause));
  }

  void unsealed() {
    liftedSeals++;
  }

  void restarted() {
    restarts++;
  }

  Optional<Problem> problem(long nowMillis) {
    var lasting =
        recent(nowMillis).filter(it -> it.lastMillis - it.firstMillis >= STUCK_AFTER_MILLIS);
    if (lasting.isPresent()) {
      return stuck(
          "has been failing for more than a minute. Cause: " + lasting.get().cause,
          "`ctl groups` shows whether the old and the new groups have their replicas.");
    } else if (liftedSeals >= STUCK_AFTER_REPEATS) {
      return stuck(
          "has made requests wait "
              + liftedSeals
              + " times, without copying the last writes in time.",
          "Look for slow disks and overloaded nodes, or reduce the writes.");
    } else if (restarts >= STUCK_AFTER_REPEATS) {
      return stuck(
          "has begun again "
              + restarts
              + " times, because an old group lacked the writes at which the copy had stopped.",
          "Look for nodes that restart or lack disk space.");
    }
    return Optional.empty();
  }

  private Optional<Failures> recent(long nowMillis) {
    return failures.filter(it -> nowMillis - it.lastMillis <= FORGET_AFTER_MILLIS);
  }

  private static Optional<Problem> stuck(String text, String advice) {
    return Optional.of(
        Problem.of(Problem.Kind.REGROUPING_STUCK, "The regrouping " + text)
            .withAdvice(advice + " It keeps trying until you run `ctl groups --cancel`."));
  }
}
