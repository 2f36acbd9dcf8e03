package io.pekkoraft.internal.entity;

import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.common.util.LogLevels;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Logs each kind of problem of each entity type at most once in 10 s on a node. Thread-safe. */
public final class EntityLog implements Extension {
  private static final ExtensionKey<EntityLog> ID = new ExtensionKey<>(system -> new EntityLog());
  private static final Logger LOG = LoggerFactory.getLogger(EntityLog.class);
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private final Map<Topic, LastLine> lastLines = new HashMap<>();

  enum Problem {
    COMMAND_FAILED(Level.ERROR),
    LOAD_FAILED(Level.ERROR),
    SLOW_LOAD(Level.WARN),
    SNAPSHOT_FAILED(Level.WARN);

    private final Level level;

    Problem(Level level) {
      this.level = level;
    }
  }

  private record Topic(String type, Problem problem) {}

  private record LastLine(long nanos, long suppressedSince) {}

  private EntityLog() {}

  static EntityLog get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  synchronized void report(
      String type, Problem problem, long nowNanos, String message, @Nullable Throwable cause) {
    var topic = new Topic(type, problem);
    var last = lastLines.get(topic);
    if (last != null && nowNanos - last.nanos() < INTERVAL.toNanos()) {
      lastLines.put(topic, new LastLine(last.nanos(), last.suppressedSince() + 1));
      return;
    }
    lastLines.put(topic, new LastLine(nowNanos, 0));
    var line =
        last == null || last.suppressedSince() == 0
            ? message
            : message + " (" + last.suppressedSince() + " similar lines were left out.)";
    try {
      LogLevels.log(LOG, problem.level, "{}", line, cause);
    } catch (RuntimeException unprintableCause) { // The cause is an object of the application.
      LogLevels.log(LOG, problem.level, "{}", line);
    }
  }
}
