package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.store.scrub.ScrubPosition.Pass;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Decides when a pass of the {@link Scrub} starts, how fast it reads, and whether it is late. A
 * pass is one verification of all the node's data. It consists of named <em>checks</em>, each of
 * which verifies a part of the data.
 *
 * <p>The schedule counts only the time during which the node is running, so a wrong wall clock
 * cannot postpone a pass. Not thread-safe.
 */
final class ScrubSchedule {
  private final Scrub.Settings settings;
  private final Duration interval;

  /**
   * The time within which a pass should finish. This is the configured interval, but at least
   * {@link Scrub#SOON}, because an interval of a few seconds is a request to run passes
   * continuously rather than a deadline.
   */
  private final long deadlineMillis;

  private Pass pass;
  private long passBytes;
  private boolean hasMissedDeadline;

  ScrubSchedule(Scrub.Settings settings, Pass saved) {
    this.settings = settings;
    this.interval = settings.interval().orElseThrow();
    this.deadlineMillis = Math.max(interval.toMillis(), Scrub.SOON.toMillis());
    this.pass = saved;
  }

  Pass pass() {
    return pass;
  }

  void elapse(Duration time) {
    pass = new Pass(pass.ageMillis() + time.toMillis(), pass.open());
    hasMissedDeadline |= !pass.open().isEmpty() && pass.ageMillis() >= deadlineMillis;
  }

  /**
   * Starts a new pass with the given checks if the interval has elapsed, and returns true in that
   * case. A new pass starts even if the previous pass is unfinished, because a check that can never
   * be completed must not prevent the other checks from running again.
   */
  boolean beginIfDue(Collection<String> checks) {
    var isDue = pass.ageMillis() >= interval.toMillis();
    if (isDue) {
      pass = new Pass(0, List.copyOf(checks));
    }
    return isDue;
  }

  void ended(String check) {
    pass =
        new Pass(pass.ageMillis(), pass.open().stream().filter(it -> !it.equals(check)).toList());
    if (pass.open().isEmpty()) {
      hasMissedDeadline = pass.ageMillis() >= deadlineMillis;
    }
  }

  /**
   * Records the estimated size of a whole pass in bytes, and returns the rate at which the pass
   * should read, in bytes per second.
   */
  long plan(long bytes) {
    passBytes = bytes;
    // Aim to finish in half of deadlineMillis. The other half is a reserve for restarts, repeated
    // checks and new data.
    return Math.max(settings.rate(), Math.min(2 * neededRate(), settings.maxRate()));
  }

  private long neededRate() {
    return passBytes * 1000 / deadlineMillis;
  }

  Optional<String> adviceIfLate() {
    var limit = Math.max(settings.rate(), settings.maxRate());
    if (neededRate() > limit) {
      return Optional.of(
          String.format(
              Locale.ROOT,
              "Raise %s to %dh.",
              Scrub.INTERVAL,
              Duration.ofSeconds(2 * passBytes / limit).toHours() + 1));
    }
    return hasMissedDeadline
        ? Optional.of(
            "If all replicas were up and healthy, give the node more processor time or a faster"
                + " disk, or raise "
                + Scrub.INTERVAL
                + ".")
        : Optional.empty();
  }
}
