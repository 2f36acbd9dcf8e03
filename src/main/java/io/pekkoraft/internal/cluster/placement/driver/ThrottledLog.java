package io.pekkoraft.internal.cluster.placement.driver;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.slf4j.event.Level;

/** Logs repeated messages without flooding the log. Time is counted in ticks. */
public final class ThrottledLog {
  private static final Duration WARNING_DELAY = Duration.ofSeconds(30);
  private static final Duration REPEAT_INTERVAL = Duration.ofMinutes(1);

  private final int ticksBeforeWarning;
  private final int ticksBetweenMessages;
  private final BiConsumer<Level, String> log;
  private final Map<Topic, Logged> lastLogged = new EnumMap<>(Topic.class);
  private final Map<Topic, Integer> conditionTicks = new EnumMap<>(Topic.class);
  private int ticks;

  /** Each topic is throttled separately. */
  public enum Topic {

    /** This node waits to use its data directory, must not use it, or can't write to it. */
    DATA_DIR_STATE,

    /** The nodes are not in one Pekko Cluster. */
    NOT_JOINED,

    /** The data of a peer that was moved away can't be deleted. */
    REMOVED_PEERS,

    /** The placement table can't be read or changed. */
    TABLE
  }

  private record Logged(String message, int tick) {}

  /**
   * @param tick the time between two ticks
   */
  public ThrottledLog(Duration tick, BiConsumer<Level, String> log) {
    this.ticksBeforeWarning = Math.toIntExact(WARNING_DELAY.dividedBy(tick));
    this.ticksBetweenMessages = Math.toIntExact(REPEAT_INTERVAL.dividedBy(tick));
    this.log = log;
  }

  public void tick() {
    ticks++;
  }

  /**
   * Logs a message, unless it equals the last message of its topic and less than a minute has
   * passed.
   */
  public void log(Topic topic, Level level, String message) {
    var last = lastLogged.get(topic);
    if (last == null
        || !last.message().equals(message)
        || ticks - last.tick() >= ticksBetweenMessages) {
      log.accept(level, message);
      lastLogged.put(topic, new Logged(message, ticks));
    }
  }

  /**
   * Warns of a condition that usually ends by itself. The warning is logged when the condition has
   * lasted for 30 s, and then once a minute. Call this method at each tick.
   *
   * @param warning the warning; empty when the condition does not hold
   */
  public void warnIfLasting(Topic topic, Optional<String> warning) {
    if (warning.isEmpty()) {
      conditionTicks.remove(topic);
    } else if (conditionTicks.merge(topic, 1, Integer::sum) % ticksBetweenMessages
        == ticksBeforeWarning) {
      log.accept(Level.WARN, warning.get());
    }
  }

  /** Whether the condition of any topic held at its last call of {@link #warnIfLasting}. */
  public boolean hasLastingCondition() {
    return !conditionTicks.isEmpty();
  }
}
