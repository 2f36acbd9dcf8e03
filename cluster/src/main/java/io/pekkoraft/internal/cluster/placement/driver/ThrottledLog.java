package io.pekkoraft.internal.cluster.placement.driver;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.slf4j.event.Level;

/**
 * Limits how often the {@code PlacementActor} (which runs this node's replicas) and the {@link
 * PlacementDriver} (which moves replicas between nodes) log recurring messages. Both check their
 * conditions frequently, and would otherwise flood the log. Time is measured by counting the ticks
 * of the owning actor. Not thread-safe.
 */
public final class ThrottledLog {
  private static final Duration WARNING_DELAY = Duration.ofSeconds(30);
  private static final Duration REPEAT_INTERVAL = Duration.ofMinutes(1);

  private final int ticksBeforeWarning;
  private final int ticksBetweenMessages;
  private final BiConsumer<Level, String> log;
  private final Map<Topic, Logged> lastLogged = new EnumMap<>(Topic.class);
  private final Map<Topic, Integer> conditionTicks = new EnumMap<>(Topic.class);
  private int ticks;

  /** The subject of a message. Each topic is throttled separately. */
  public enum Topic {

    /**
     * This node is waiting for a placement table, is waiting to use its data directory (where it
     * stores its replicas), cannot write to the directory, or refuses to create a new cluster
     * because another node has the data of an existing one.
     */
    DATA_DIR_STATE,

    /** This node has not joined a Pekko Cluster, or the nodes are in more than one cluster. */
    NOT_JOINED,

    /**
     * The data of a replica that this node no longer needs, for example because it was moved away,
     * cannot be deleted.
     */
    REMOVED_PEERS,

    /**
     * The placement table, which records where each Raft group has its replicas, cannot be read or
     * changed.
     */
    TABLE
  }

  private record Logged(String message, int tick) {}

  /**
   * Creates a throttled log that passes its messages to {@code log}.
   *
   * @param tick the interval between two ticks of the owning actor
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
   * Warns about a condition that usually resolves itself. The warning is logged when the condition
   * has lasted for 30 seconds, and then once a minute. Call this method on each tick.
   *
   * @param warning the text of the warning, or empty if the condition does not hold
   */
  public void warnIfLasting(Topic topic, Optional<String> warning) {
    if (warning.isEmpty()) {
      conditionTicks.remove(topic);
    } else if (conditionTicks.merge(topic, 1, Integer::sum) % ticksBetweenMessages
        == ticksBeforeWarning) {
      log.accept(Level.WARN, warning.get());
    }
  }

  /**
   * Returns true if, for at least one topic, the most recent call of {@link #warnIfLasting}
   * reported that the condition holds.
   */
  public boolean hasLastingCondition() {
    return !conditionTicks.isEmpty();
  }
}
