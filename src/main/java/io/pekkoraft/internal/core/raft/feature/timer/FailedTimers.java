package io.pekkoraft.internal.core.raft.feature.timer;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.rules.time.TimerFailures;
import java.util.List;

/**
 * Reports the {@link TimerFailures} of a peer's state machine as problems. No client receives the
 * result of a timer's command, so a failure could otherwise go unnoticed.
 */
public final class FailedTimers {
  private static final int MAX_REPORTED = 10;

  private FailedTimers() {}

  /** Returns the oldest failures, so that later ones cannot hide a schedule that has ended. */
  public static List<Problem> problemsOf(TimerFailures failures) {
    return failures.all().stream().limit(MAX_REPORTED).map(FailedTimers::problemOf).toList();
  }

  private static Problem problemOf(TimerFailures.Failure failure) {
    var text =
        "reports that the command of the timer \""
            + PrintableText.line(failure.name())
            + "\" failed at "
            + EpochMicros.instantOfMillis(failure.wallMillis())
            + " (index "
            + failure.index()
            + "), and is not repeated. "
            + PrintableText.line(failure.reason());
    return Problem.of(Problem.Kind.TIMER_FAILED, text)
        .withAdvice(
            "Correct the cause, and send a command that starts the timer again or cancels it.");
  }
}
