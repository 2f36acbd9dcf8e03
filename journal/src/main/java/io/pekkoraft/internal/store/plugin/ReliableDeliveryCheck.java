package io.pekkoraft.internal.store.plugin;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.util.List;

/**
 * Rejects, at startup, settings with which Pekko's reliable delivery could lose messages while the
 * journal waits for a quorum.
 *
 * <p>The sharding and work-pulling producers write several messages to their durable queue
 * concurrently, and send each message once the queue has answered its write. If an answer does not
 * arrive in time and the producer retries the write, the message can be lost. The queue answers a
 * retry only for the newest message, so the producer does not send the older messages. When the
 * consumer confirms the newest message, the queue then removes the older messages as well.
 *
 * <p>A producer must therefore stop instead of retrying a write. If it is allowed only one attempt,
 * it stops when its request timeout expires. The application then has to start a new producer,
 * which delivers all stored messages.
 *
 * <p>A producer can also lose a message if it keeps running after the journal has failed a write.
 * Its request timeout must therefore be shorter than the journal's timeout, so that the producer
 * stops first.
 */
public final class ReliableDeliveryCheck {
  public static final List<String> QUEUES =
      List.of(
          "pekko.reliable-delivery.sharding.producer-controller.durable-queue",
          "pekko.reliable-delivery.work-pulling.producer-controller.durable-queue");

  private ReliableDeliveryCheck() {}

  /**
   * Checks that the sharding and work-pulling producers make only one attempt, and that their
   * request timeout is shorter than {@code writeTimeout}.
   *
   * @param writeTimeout the time after which the journal fails a write, although the write may
   *     still be stored
   * @throws IllegalArgumentException if the settings could make a producer lose a message
   */
  static void run(Config config, Duration writeTimeout) {
    for (var queue : QUEUES.stream().filter(config::hasPath).toList()) {
      var attempts = queue + ".retry-attempts";
      var timeout = queue + ".request-timeout";
      if (config.getInt(attempts) > 1) {
        throw refusal(
            config,
            attempts,
            "Set it to 1. A producer then stops when a write times out, so your application must"
                + " restart it.");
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
