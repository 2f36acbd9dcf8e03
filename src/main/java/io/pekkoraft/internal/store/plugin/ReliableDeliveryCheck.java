package io.pekkoraft.internal.store.plugin;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.util.List;

/**
 * Pekko's producers with several messages under way lose one if they miss the reply to its write:
 * the queue answers a repetition only for the newest message, whose confirmation also clears the
 * older ones. So a producer must stop instead of repeating a write, and before the journal gives
 * that write up and goes on with the next. Its successor delivers all that is stored.
 */
public final class ReliableDeliveryCheck {
  public static final List<String> QUEUES =
      List.of(
          "pekko.reliable-delivery.sharding.producer-controller.durable-queue",
          "pekko.reliable-delivery.work-pulling.producer-controller.durable-queue");

  private ReliableDeliveryCheck() {}

  /**
   * @param writeTimeout after which the journal fails a write that may still be stored
   * @throws IllegalArgumentException if a producer could lose a message
   */
  static void run(Config config, Duration writeTimeout) {
    for (var queue : QUEUES.stream().filter(config::hasPath).toList()) {
      var attempts = queue + ".retry-attempts";
      var timeout = queue + ".request-timeout";
      if (config.getInt(attempts) > 1) {
        throw refusal(config, attempts, "Set it to 1, and restart a producer that stops.");
      } else if (config.getDuration(timeout).compareTo(writeTimeout) >= 0) {
        var limit = SettingsReader.text(writeTimeout);
        throw refusal(
            config,
            timeout,
            "Set it below pekko-raft.persistence.timeout, which is " + limit + ".");
      }
    }
  }

  private static IllegalArgumentException refusal(Config config, String key, String remedy) {
    return new IllegalArgumentException(
        key
            + " = "
            + config.getString(key)
            + " lets reliable delivery lose messages while the journal waits for a quorum. "
            + remedy);
  }
}
