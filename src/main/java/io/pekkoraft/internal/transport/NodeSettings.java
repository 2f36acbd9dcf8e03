package io.pekkoraft.internal.transport;

import com.typesafe.config.Config;
import io.pekkoraft.internal.util.SettingsReader;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings under {@code pekko-raft.node}; see {@code reference.conf}. This record is public
 * only so that {@link SettingsReader} can create it.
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
  public NodeSettings {
    if (shutdownTimeout.isNegative()) {
      throw invalidSetting("shutdown-timeout", shutdownTimeout, "must not be negative");
    }
    if (pingInterval.isNegative() || pingInterval.isZero()) {
      throw invalidSetting("ping-interval", pingInterval, "must be positive");
    }
    if (unreachableAfter.compareTo(pingInterval.multipliedBy(2)) < 0) {
      throw invalidSetting(
          "unreachable-after",
          unreachableAfter,
          "must be at least twice ping-interval, which is " + SettingsReader.text(pingInterval));
    }
    maxUnreachableAfter =
        maxUnreachableAfter.compareTo(unreachableAfter) > 0
            ? maxUnreachableAfter
            : unreachableAfter;
    if (maxPending < 1) {
      throw invalidSetting("max-pending", maxPending, "must be positive");
    }
    if (heartbeatWait.filter(wait -> wait.isNegative() || wait.isZero()).isPresent()) {
      throw invalidSetting("heartbeat-wait", heartbeatWait.get(), "must be positive, or off");
    }
  }

  public static NodeSettings of(Config config) {
    return SettingsReader.read(NodeSettings.class, config.getConfig("pekko-raft"), "node");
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
