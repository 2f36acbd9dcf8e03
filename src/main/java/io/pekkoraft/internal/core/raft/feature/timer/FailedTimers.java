package io.pekkoraft.internal.core.raft.feature.timer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import io.pekkoraft.internal.core.raft.rules.time.TimerFailures;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers the state machine timers whose commands have failed, so that the peer's status can
 * report them. Such a timer holds a command that the state machine has scheduled for later. No
 * client receives the result of a timer's command, so a failure could otherwise go unnoticed. For
 * example, a task is periodic if the handler of its timer's command starts the timer again. If that
 * command fails, it does not start the timer again, so the task stops.
 *
 * <p>Every peer records the failures while it applies the log, so a new leader can report them too.
 * A failure is reported until a timer of the same name has fired successfully, but for at most one
 * day, because many timer names are never used again. Only the latest {@link #MAX_REPORTED}
 * failures are kept, and they are not stored in snapshots.
 */
public final class FailedTimers implements PeerFeature {
  private static final int MAX_REPORTED = 10;
  private static final Duration REPORTED_FOR = Duration.ofDays(1);

  private final PeerContext context;
  private final Applier<?> applier;

  /**
   * The latest failure of each timer, keyed by the timer's name and ordered from oldest to newest.
   * Holds at most {@code MAX_REPORTED} failures.
   */
  private final Map<String, Failure> failures = new LinkedHashMap<>();

  private record Failure(LogIndex index, long wallMillis, String reason) {}

  public FailedTimers(PeerContext context, Applier<?> applier) {
    this.context = context;
    this.applier = applier;
  }

  @Override
  public void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    if (entry.kind() != LogEntry.Kind.TIMER) {
      return;
    }
    if (outcome.failure() != null) {
      var name = TimerEntry.of(entry).name();
      var wallMillis = applier.runtime().stamp().wallMillis();
      failures.remove(name);
      failures.put(name, new Failure(index, wallMillis, outcome.failure().getMessage()));
      if (failures.size() > MAX_REPORTED) {
        failures.remove(failures.keySet().iterator().next());
      }
    } else if (outcome.result() != null && !failures.isEmpty()) {
      failures.remove(TimerEntry.of(entry).name());
    }
  }

  public List<Problem> problems() {
    return failures.entrySet().stream()
        .filter(it -> context.wallMillis() - it.getValue().wallMillis() < REPORTED_FOR.toMillis())
        .map(it -> problemOf(it.getKey(), it.getValue()))
        .toList();
  }

  public static List<Problem> problemsOf(TimerFailures failures) {
    return failures.all().stream()
        .map(it -> problemOf(it.name(), new Failure(it.index(), it.wallMillis(), it.reason())))
        .toList();
  }

  private static Problem problemOf(String name, Failure failure) {
    var text =
        "reports that the command of the timer \""
            + PrintableText.line(name)
            + "\" failed at "
            + EpochMicros.instantOfMillis(failure.wallMillis())
            + " (index "
            + failure.index()
            + "), and is not repeated. "
            + failure.reason();
    return Problem.of(Problem.Kind.TIMER_FAILED, text)
        .withAdvice("Correct the cause, and send a command that starts the timer again.");
  }
}
