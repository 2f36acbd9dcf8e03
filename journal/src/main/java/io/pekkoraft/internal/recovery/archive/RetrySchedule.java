package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules the runs of one of the backup archive's jobs, such as the {@link Archiver}, and
 * remembers why the last run failed.
 *
 * <p>A run is due one interval after the previous run started. Each consecutive failure doubles
 * that delay, up to a limit. Normally, only the first of a series of failures is logged. However, a
 * {@code BackupException} with the reason {@code REFUSED} needs an operator's action, and is logged
 * whenever the message changes.
 *
 * <p>Threads other than the job's may call only {@link #failure} directly. They must call {@link
 * #hurry} through the job's mailbox (see {@link OffloadedJob}).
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
   * Creates a schedule whose first run is due immediately.
   *
   * @param subject a plural noun for what the job uploads, such as "segments", which is used in log
   *     messages
   * @param maxIntervals the longest delay after repeated failures, as a multiple of {@code
   *     interval}
   */
  RetrySchedule(String subject, Duration interval, int maxIntervals, LongSupplier nanoTime) {
    this.subject = subject;
    this.interval = interval;
    this.maxIntervals = maxIntervals;
    this.nanoTime = nanoTime;
  }

  /**
   * Makes the next run due immediately or, if a run is in progress, as soon as that run finishes.
   */
  void hurry() {
    isHurried = true;
  }

  /** Returns true if a run is due, and in that case records that the run has started. */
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
   * Records that the current run has finished, and returns when the next run is due.
   *
   * @param error the reason why the run failed; empty if it succeeded
   */
  BackgroundJob.Next end(Optional<Throwable> error) {
    if (error.filter(this::isNews).isPresent()) {
      LOG.warn(
          "The archive's {} {}. {}",
          subject,
          Archive.isRefusal(error.get())
              ? "have stopped until the cause is removed"
              : "are delayed; writes are not affected",
          ExceptionCauses.reasonOf(error.get()));
    } else if (error.isEmpty() && failure.isPresent()) {
      LOG.info("The archive's {} are being written again.", subject);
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

  /** Returns the reason why the last run failed, or empty if it did not fail. */
  Optional<Throwable> failure() {
    return failure;
  }
}
