package io.pekkoraft;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.internal.core.common.util.LegacyRules;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Describes a timer that a command starts or cancels. A timer is a named command that the Raft
 * group applies once, at a later time. A command handler creates these changes with {@link
 * Effect.Builder}, and a test can inspect them with {@link Effect#timers()}.
 */
@ApiMayChange
public sealed interface TimerChange {
  /** The name of the timer, which is unique among the pending timers of a group. */
  String name();

  /**
   * Starts a timer that fires after a delay. The timer replaces any pending timer of the same name.
   *
   * @param name the name of the timer, from 1 to 1024 characters long
   * @param delay the time until the timer fires, at most 36500 days. The delay is rounded up to
   *     whole milliseconds. If it is zero or negative, the timer fires as soon as possible
   * @param command the command that the timer applies. Pekko Serialization must support the command
   */
  @ApiMayChange
  record Start(String name, Duration delay, Command<?> command) implements TimerChange {
    private static final int MAX_NAME_LENGTH = 1024;
    private static final Duration MAX_DELAY = Duration.ofDays(36_500);

    public Start {
      requireNonNull(name, "name must not be null");
      requireNonNull(delay, "delay must not be null");
      requireNonNull(command, "command must not be null");
      requireValidName(name);
      if (delay.isNegative() && LegacyRules.areInEffect() || delay.compareTo(MAX_DELAY) > 0) {
        // The legacy rules are in effect while a peer replays a command that release 0.3.0 wrote to
        // the log (see LegacyRules). That release rejected a negative delay. Use its exact message,
        // because a handler may have caught the exception and stored the message in its state.
        var range = LegacyRules.areInEffect() ? "from 0 to" : "at most";
        throw new IllegalArgumentException(
            String.format(
                Locale.ROOT,
                "The delay of a timer must be %s %d days, but was %s.",
                range,
                MAX_DELAY.toDays(),
                delay));
      }
    }
  }

  /**
   * Starts a timer that fires when the leader's wall clock reaches the given time. The timer
   * replaces any pending timer of the same name.
   *
   * @param name the name of the timer, from 1 to 1024 characters long
   * @param time the time at which the timer fires, which may be in the past. The time is rounded up
   *     to whole milliseconds
   * @param command the command that the timer applies. Pekko Serialization must support the command
   */
  @ApiMayChange
  record StartAt(String name, Instant time, Command<?> command) implements TimerChange {
    public StartAt {
      requireNonNull(name, "name must not be null");
      requireNonNull(time, "time must not be null");
      requireNonNull(command, "command must not be null");
      requireValidName(name);
    }
  }

  /** Cancels a timer, if it is pending. */
  @ApiMayChange
  record Cancel(String name) implements TimerChange {
    public Cancel {
      requireNonNull(name, "name must not be null");
    }
  }

  private static void requireValidName(String name) {
    if (name.isEmpty() || name.length() > Start.MAX_NAME_LENGTH) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "The name of a timer must have from 1 to %d characters, but has %d.",
              Start.MAX_NAME_LENGTH,
              name.length()));
    }
  }
}
