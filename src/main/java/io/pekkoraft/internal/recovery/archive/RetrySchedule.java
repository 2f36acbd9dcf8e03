package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says when a job of the archive runs next, and why its last run has failed. A run begins one
 * interval after the last one began. Each failure doubles that time, up to a limit, and only the
 * first failure is logged. Other threads may call only {@link #failure}; for {@link #hurry}, they
 * use the mailbox of the job.
 */
final class RetrySchedule {
  private static final Logger LOG = LoggerFactory.getLogger(RetrySchedule.class);

  private final String subject;
  private final Duration interval;
  private final int maxIntervals;
  private final LongSupplier nanoTime;

  private long beganNanos;
  private int intervals = 1;
  private boolean isHurried = true;
  private volatile Optional<Throwable> failure = Optional.empty();

  /**
   * @param subject what the job uploads, in the plural, for the log
   * @param maxIntervals the longest wait after failures, in intervals
   */
  RetrySchedule(String subject, Duration interval, int maxIntervals, LongSupplier nanoTime) {
    this.subject = subject;
    this.interval = interval;
    this.maxIntervals = maxIntervals;
    this.nanoTime = nanoTime;
  }

  /** Makes the next run due at once, or at the end of the current one. */
  void hurry() {
    isHurried = true;
  }

  /** Returns whether a run is due, and if so counts it as begun. */
  boolean beginIfDue() {
    var isDue = nextRun().equals(BackgroundJob.Next.NOW);
    if (isDue) {
      beganNanos = nanoTime.getAsLong();
      isHurried = false;
    }
    return isDue;
  }

  BackgroundJob.Next nextRun() {
    var rest = beganNanos + intervals * interval.toNanos() - nanoTime.getAsLong();
    return isHurried || rest <= 0
        ? BackgroundJob.Next.NOW
        : BackgroundJob.Next.after(Duration.ofNanos(rest));
  }

  /**
   * Ends a run, and returns when the next one is due.
   *
   * @param error empty after a success
   */
  BackgroundJob.Next end(Optional<Throwable> error) {
    if (error.filter(this::isNews).isPresent()) {
      LOG.warn(
          "The archive's {} {}; writes are not affected. {}",
          subject,
          Archive.isRefusal(error.get())
              ? "have stopped until the cause is removed"
              : "are delayed",
          ExceptionCauses.reasonOf(error.get()));
    } else if (error.isEmpty() && failure.isPresent()) {
      LOG.info("The archive's {} continue.", subject);
    }
    failure = error;
    intervals = error.isEmpty() ? 1 : Math.min(2 * intervals, maxIntervals);
    return nextRun();
  }

  private boolean isNews(Throwable error) {
    var isSame =
        failure.map(ExceptionCauses::reasonOf).equals(Optional.of(ExceptionCauses.reasonOf(error)));
    return failure.isEmpty() || Archive.isRefusal(error) && !isSame;
  }

  /** Empty after a success. */
  Optional<Throwable> failure() {
    return failure;
  }
}
