package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * How a subscription begins.
 *
 * @param after the index after which it counts; empty for the group's current index
 * @param leader the peer that probably leads
 * @param timeout how long the start may take
 */
public record SubscriptionStart(
    Optional<LogIndex> after, Optional<PeerId> leader, Duration timeout) {
  /** A start from now on holds commands back, so it gets only the timeout of a request. */
  public static SubscriptionStart of(
      Optional<LogIndex> after, Optional<PeerId> leader, PeerSettings settings) {
    var timeout =
        after.isPresent() ? settings.notifications().timeout() : settings.client().timeout();
    return new SubscriptionStart(after, leader, timeout);
  }

  public SubscriptionStart withTimeout(UnaryOperator<Duration> change) {
    return new SubscriptionStart(after, leader, change.apply(timeout));
  }
}
