package io.pekkoraft.internal.entity.region;

import io.pekkoraft.internal.group.EntityTraffic;
import io.pekkoraft.internal.group.MetricsExtension;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the failures of commands that were sent with {@code tell}, whose senders get no error.
 * Each becomes a dead letter and is counted; the warnings are throttled. Thread-safe.
 */
final class ToldCommands {
  /** How long a told command may wait for a leader and for earlier commands. */
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private static final Duration WARNING_INTERVAL = Duration.ofSeconds(10);
  private static final Logger LOG = LoggerFactory.getLogger(ToldCommands.class);

  private final ActorSystem<?> system;
  private long failures;
  private long nextWarningAtNanos = System.nanoTime();

  ToldCommands(ActorSystem<?> system) {
    this.system = system;
  }

  CommandDelivery deliveryOf(
      String persistenceId, Object command, EntityTraffic.Counters counters) {
    var start = System.nanoTime();
    var listener =
        new DeliveryListener() {
          @Override
          public void handled() {
            counters.completed(start, false);
          }

          @Override
          public void failed(Throwable reason) {
            counters.completed(start, true);
            report(persistenceId, command, reason);
          }
        };
    return CommandDelivery.of(persistenceId, command, listener, TIMEOUT);
  }

  private void report(String persistenceId, Object command, Throwable reason) {
    MetricsExtension.toldCommandFailed(system);
    warn(persistenceId, command, reason);
    system.deadLetters().tell(command);
  }

  private synchronized void warn(String persistenceId, Object command, Throwable reason) {
    failures++;
    if (System.nanoTime() - nextWarningAtNanos >= 0) {
      nextWarningAtNanos = System.nanoTime() + WARNING_INTERVAL.toNanos();
      LOG.warn(
          "A {} that was sent to entity {} with tell has failed, and became a dead letter ({} on"
              + " this node so far; at most one warning in {} s). Use ask to handle such errors.",
          command.getClass().getName(),
          persistenceId,
          failures,
          WARNING_INTERVAL.toSeconds(),
          reason);
    }
  }
}
