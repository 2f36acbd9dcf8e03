package io.pekkoraft.internal.plugin;

import com.typesafe.config.Config;
import io.pekkoraft.internal.common.util.SettingsReader;
import java.time.Duration;
import java.util.List;

/**
 * Pekko's producers with several messages under way repeat a write to their durable queue after a
 * timeout. The queue then answers only for the newest message, so an older one is never delivered.
 */
public final class ReliableDeliveryCheck {
  public static final List<String> TIMEOUTS =
      List.of(
          "pekko.reliable-delivery.sharding.producer-controller.durable-queue.request-timeout",
          "pekko.reliable-delivery.work-pulling.producer-controller.durable-queue.request-timeout");

  private ReliableDeliveryCheck() {}

  /**
   * @param writeTimeout for which the journal may hold a write, while another waits behind it
   * @throws IllegalArgumentException if a producer would not wait for both
   */
  static void run(Config config, Duration writeTimeout) {
    var least = writeTimeout.multipliedBy(2);
    for (var key : TIMEOUTS) {
      if (config.hasPath(key) && config.getDuration(key).compareTo(least) <= 0) {
        throw new IllegalArgumentException(
            key
                + " = "
                + config.getString(key)
                + " lets reliable delivery lose messages while the journal waits for a quorum. Set"
                + " it to more than "
                + SettingsReader.text(least)
                + ", which is twice pekko-raft.persistence.timeout.");
      }
    }
  }
}
