package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.store.scrub.ScrubPosition.Pass;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Decides when a pass of the scrub begins, how fast it reads, and whether it is late. It counts
 * only the time in which the node runs, so no wall clock can postpone a pass. Not thread-safe.
 */
final class ScrubSchedule {
  private final Scrub.Settings settings;
  private final Duration interval;

  /** An interval of seconds asks for one pass after the other, and sets no deadline. */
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

  /** Also after an unfinished pass: a check that never has a result must not stop the others. */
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

  /** Takes the size of a whole pass, and returns its bytes per second. */
  long plan(long bytes) {
    passBytes = bytes;
    // The other half of the interval is for restarts, repeated checks and new data.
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
            "If all replicas were up and sound, give the node more processor time or a faster"
                + " disk, or raise "
                + Scrub.INTERVAL
                + ".")
        : Optional.empty();
  }
}
