package io.pekkoraft.internal.core.transport;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The settings for communication between nodes: some of the values under {@code pekko-raft.node},
 * together with limits that are derived from these values or are fixed.
 *
 * @param pingInterval the time between two pings that the failure detector sends to a node
 * @param unreachableAfter the time without a reply after which a node counts as unreachable
 * @param maxUnreachableAfter the upper limit to which {@code unreachableAfter} is extended while
 *     nodes answer slowly; never less than {@code unreachableAfter}
 * @param shutdownTimeout the time that a node which is shutting down is given to answer the
 *     requests that it has already received
 * @param maxPending the maximum number of requests of one kind in flight. For example, requests to
 *     other nodes and requests from other nodes are counted separately
 * @param acceptNewcomers whether nodes that no {@link PeerLocator} lists may send all kinds of
 *     requests to this node, and may announce the peers (group members) that they run
 */
public record NodeSettings(
    Duration pingInterval,
    Duration unreachableAfter,
    Duration maxUnreachableAfter,
    Duration shutdownTimeout,
    int maxPending,
    boolean acceptNewcomers) {
  /**
   * The time for which a node collects the heartbeats and heartbeat replies that its Raft groups
   * send to the same node, so that they can share one message. The value is the default tick
   * duration of Pekko's scheduler. Both a heartbeat and its reply may be delayed in this way.
   */
  public static final Duration HEARTBEAT_WAIT = Duration.ofMillis(10);

  private static final Duration MAX_PING_INTERVAL = Duration.ofMillis(200);
  private static final Duration MAX_EXTENSION = Duration.ofSeconds(2);
  private static final int MAX_PENDING = 16_384;

  public NodeSettings {
    if (unreachableAfter.isNegative() || unreachableAfter.isZero()) {
      throw invalidSetting("node.unreachable-after", unreachableAfter, "must be positive");
    }
  }

  public static NodeSettings of(Config config) {
    var node = config.getConfig("pekko-raft.node");
    var unreachableAfter = node.getDuration("unreachable-after");
    return new NodeSettings(
        Collections.min(List.of(unreachableAfter.dividedBy(4), MAX_PING_INTERVAL)),
        unreachableAfter,
        Collections.max(List.of(unreachableAfter, MAX_EXTENSION)),
        InternalLimits.ofNode(config).shutdownTimeout(),
        MAX_PENDING,
        node.getBoolean("accept-newcomers"));
  }

  /**
   * Checks that a group's heartbeat interval is long enough for its heartbeats to be delayed by
   * {@link #HEARTBEAT_WAIT}.
   *
   * @throws IllegalArgumentException if the delay would be more than half of the heartbeat interval
   */
  public static void requireSupportedHeartbeats(Duration heartbeatInterval) {
    var min = HEARTBEAT_WAIT.multipliedBy(2);
    if (heartbeatInterval.compareTo(min) < 0) {
      throw invalidSetting(
          "heartbeat-interval",
          heartbeatInterval,
          "must be at least "
              + SettingsReader.text(min)
              + " for peers that communicate over the network");
    }
  }

  private static IllegalArgumentException invalidSetting(String key, Object value, String rule) {
    return new IllegalArgumentException(
        "pekko-raft." + key + " = " + SettingsReader.text(value) + ": it " + rule + ".");
  }
}
