package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification;
import java.util.List;
import java.util.Optional;

/**
 * A peer's reply to a subscriber's poll.
 *
 * @param notifications the next ones after the subscriber's index, without a gap; empty if the peer
 *     has none yet
 * @param leader the leader that the peer knows, which is the first to apply a command
 */
public record NotificationPage(
    List<SerializedNotification> notifications, Optional<PeerId> leader) {}
