package io.pekkoraft.internal.core.raft.rules.time;

import io.pekkoraft.LogIndex;
import java.util.List;
import java.util.stream.Stream;

/**
 * The timers whose commands have failed, and that no command has started or canceled since. A
 * schedule ends with such a failure, so the failures are replicated state that outlives restarts.
 *
 * @param all the latest {@link #MAX_SIZE} failures, oldest first, with at most one for each name
 */
public record TimerFailures(List<Failure> all) {
  public static final int MAX_SIZE = 100;
  public static final TimerFailures NONE = new TimerFailures(List.of());

  private static final int MAX_REASON_LENGTH = 2500;

  /** The failure of the timer {@code name}, which fired at {@code index}. */
  public record Failure(String name, LogIndex index, long wallMillis, String reason) {
    public Failure {
      reason = reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH));
    }
  }

  public TimerFailures {
    all = List.copyOf(all.subList(Math.max(0, all.size() - MAX_SIZE), all.size()));
  }

  public TimerFailures with(Failure failure) {
    return new TimerFailures(
        Stream.concat(without(failure.name()).all.stream(), Stream.of(failure)).toList());
  }

  public TimerFailures without(String name) {
    for (Failure failure : all) {
      if (failure.name().equals(name)) {
        return new TimerFailures(all.stream().filter(it -> !it.name().equals(name)).toList());
      }
    }
    return this;
  }
}
