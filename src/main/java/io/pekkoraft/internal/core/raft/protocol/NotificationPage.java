package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification;
import java.util.List;
import java.util.Optional;

/**
 * A peer's reply to a subscriber that polls for notifications. A notification contains the values
 * that one command of the state machine has published.
 *
 * @param notifications the next notifications after the log index that the subscriber specified in
 *     its poll, with none left out; empty if the peer has no newer notifications yet
 * @param leader the current leader, if the peer knows it. The leader normally applies a command
 *     before its followers do, and so has the notification first
 */
public record NotificationPage(
    List<SerializedNotification> notifications, Optional<PeerId> leader) {
  /** Returns a page with the first half of the notifications, or empty if there are under two. */
  public Optional<NotificationPage> firstHalf() {
    var half = notifications.subList(0, notifications.size() / 2);
    return half.isEmpty() ? Optional.empty() : Optional.of(new NotificationPage(half, leader));
  }
}
