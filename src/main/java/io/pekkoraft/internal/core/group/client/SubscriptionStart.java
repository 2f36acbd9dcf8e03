package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The parameters with which a {@link SubscriberActor} opens a subscription to a group's
 * notifications, which contain the values that the state machine publishes while it applies
 * commands.
 *
 * @param keys the keys whose values are delivered
 * @param after the log index after which notifications are delivered, or empty to start at the
 *     group's current index
 * @param leader the peer that probably leads, if known
 * @param timeout how long opening the subscription may take
 */
public record SubscriptionStart(
    Keys keys, Optional<LogIndex> after, Optional<PeerId> leader, Duration timeout) {
  /**
   * Creates the parameters with the configured timeout. While a subscription that starts at the
   * current index is being opened, this actor system's new commands to the group are normally
   * delayed, so that the subscriber does not miss the values that those commands publish. Such a
   * subscription therefore uses the timeout of an ordinary client request instead of the timeout
   * for notifications.
   */
  public static SubscriptionStart of(
      Optional<LogIndex> after, Optional<PeerId> leader, PeerSettings settings) {
    var timeout =
        after.isPresent() ? settings.notifications().timeout() : settings.client().timeout();
    return new SubscriptionStart(Keys.all(), after, leader, timeout);
  }

  public SubscriptionStart withKeys(Keys selected) {
    return new SubscriptionStart(selected, after, leader, timeout);
  }

  public SubscriptionStart withTimeout(UnaryOperator<Duration> change) {
    return new SubscriptionStart(keys, after, leader, change.apply(timeout));
  }
}
