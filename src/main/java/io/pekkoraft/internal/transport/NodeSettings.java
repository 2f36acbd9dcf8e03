package io.pekkoraft.internal.transport;

import com.typesafe.config.Config;
import io.pekkoraft.internal.common.util.SettingsReader;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The settings under {@code pekko-raft.node}, and the limits that follow from them.
 *
 * @param pingInterval the time between two pings to a node
 * @param unreachableAfter the time without a reply after which a node counts as unreachable
 * @param maxUnreachableAfter the upper limit to which {@code unreachableAfter} is extended while
 *     nodes answer slowly; never less than {@code unreachableAfter}
 * @param shutdownTimeout how long a node that is shutting down still answers earlier requests
 * @param maxPending the maximum number of requests in flight. The limit applies separately to
 *     requests to other nodes and to requests from other nodes
 * @param acceptNewcomers whether nodes that no {@code PeerLocator} lists may announce their peers
 *     and send requests
 * @param heartbeatWait how long heartbeats, and replies to them, wait to be coalesced; empty if
 *     each is sent at once
 */
public record NodeSettings(
    Duration pingInterval,
    Duration unreachableAfter,
    Duration maxUnreachableAfter,
    Duration shutdownTimeout,
    int maxPending,
    boolean acceptNewcomers,
    Optional<Duration> heartbeatWait) {
  private static final Duration MAX_PING_INTERVAL = Duration.ofMillis(200);
  private static final Duration MAX_EXTENSION = Duration.ofSeconds(2);
  private static final int MAX_PENDING = 16_384;

  public NodeSettings {
    if (shutdownTimeout.isNegative()) {
      throw invalidSetting("shutdown-timeout", shutdownTimeout, "must not be negative");
    }
    if (unreachableAfter.isNegative() || unreachableAfter.isZero()) {
      throw invalidSetting("unreachable-after", unreachableAfter, "must be positive");
    }
    if (heartbeatWait.filter(wait -> wait.isNegative() || wait.isZero()).isPresent()) {
      throw invalidSetting("heartbeat-wait", heartbeatWait.get(), "must be positive, or off");
    }
  }

  public static NodeSettings of(Config config) {
    var node = config.getConfig("pekko-raft.node");
    var unreachableAfter = node.getDuration("unreachable-after");
    return new NodeSettings(
        Collections.min(List.of(unreachableAfter.dividedBy(4), MAX_PING_INTERVAL)),
        unreachableAfter,
        Collections.max(List.of(unreachableAfter, MAX_EXTENSION)),
        node.getDuration("shutdown-timeout"),
        MAX_PENDING,
        node.getBoolean("accept-newcomers"),
        SettingsReader.durationOrOff(node, "heartbeat-wait"));
  }

  /**
   * @throws IllegalArgumentException when {@code heartbeatWait} exceeds half of a group's heartbeat
   *     interval
   */
  public void requireValidHeartbeatWait(Duration heartbeatInterval) {
    if (heartbeatWait.isPresent()
        && heartbeatWait.get().multipliedBy(2).compareTo(heartbeatInterval) > 0) {
      throw invalidSetting(
          "heartbeat-wait",
          heartbeatWait.get(),
          "must be at most half of pekko-raft.heartbeat-interval, which is "
              + SettingsReader.text(heartbeatInterval));
    }
  }

  private static IllegalArgumentException invalidSetting(String key, Object value, String rule) {
    return new IllegalArgumentException(
        "pekko-raft.node." + key + " = " + SettingsReader.text(value) + ": it " + rule + ".");
  }
}
