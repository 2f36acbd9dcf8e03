package io.pekkoraft;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.internal.core.common.util.LegacyRules;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import org.apache.pekko.annotation.ApiMayChange;

/** The start or the cancellation of a timer, as {@link Effect#timers()} shows it to a test. */
@ApiMayChange
public sealed interface TimerChange {
  /** The name of the timer, which is unique among the pending timers of a group. */
  String name();

  /**
   * Starts a timer, in place of a pending timer of the same name.
   *
   * @param name from 1 to 1024 characters
   * @param delay at most 36500 days. It is rounded up to whole milliseconds. With a delay of zero
   *     or less, the timer fires at once
   * @param command the command that the timer applies. Pekko Serialization must support it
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
        // A handler may have stored the message of release 0.3.0 in its state.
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
   * Starts a timer that follows the leader's wall clock, in place of a pending timer of the same
   * name.
   *
   * @param name from 1 to 1024 characters
   * @param time any instant, also one in the past. It is rounded up to whole milliseconds
   * @param command the command that the timer applies. Pekko Serialization must support it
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
