package io.pekkoraft.internal.cluster.placement.node;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import org.apache.pekko.actor.Address;

/**
 * The settings that describe this node to the placement layer, which decides which nodes hold the
 * replicas of each Raft group. The settings also control when replicas are re-created. {@code
 * reference.conf} documents each of them under {@code pekko-raft.placement}.
 *
 * @param nodeName the name by which operators identify this node
 * @param zone the zone of this node, or an empty string if no zone is configured
 * @param capacity how many replicas this node should hold, relative to the other nodes
 * @param lostAfter how long a data directory (the storage of one node) may be unreachable before
 *     its replicas are re-created on other nodes
 */
public record PlacementSettings(String nodeName, String zone, int capacity, Duration lostAfter) {
  /**
   * The maximum number of replicas that move to or from one node at the same time. The moves of
   * groups that run the application's own state machines are counted separately from all other
   * moves. The limit does not apply to a node that is marked as lost, but normally still applies to
   * the nodes that receive its replicas. The limit is low because a node normally copies the event
   * store data of only one incoming replica at a time, at the configured {@code copy-rate}, while
   * the other copies wait.
   */
  public static final int MOVES_PER_NODE = 2;

  private static final int MAX_CAPACITY = 1_000_000;

  public PlacementSettings {
    requireInRange("capacity", capacity, MAX_CAPACITY);

    requirePositive("lost-after", lostAfter);
  }

  private static void requireInRange(String key, int value, int max) {
    if (value < 1 || value > max) {
      throw invalid(key, value + ": it must be from 1 to " + max + ".");
    }
  }

  private static void requirePositive(String key, Duration value) {
    if (value.isNegative() || value.isZero()) {
      throw invalid(key, SettingsReader.text(value) + ": it must be positive.");
    }
  }

  private static IllegalArgumentException invalid(String key, String valueAndRule) {
    return new IllegalArgumentException("pekko-raft.placement." + key + " = " + valueAndRule);
  }

  /**
   * Reads the settings from the configuration.
   *
   * @param raft the configuration section {@code pekko-raft}
   * @param node the address of this node. Its host and port are used as the node name if no name is
   *     configured
   * @throws IllegalArgumentException if a value is out of range; the message names the setting
   */
  public static PlacementSettings create(Config raft, Address node) {
    var config = raft.getConfig("placement");
    var name = config.getString("node-name");
    return new PlacementSettings(
        name.isEmpty() ? node.getHost().get() + ":" + node.getPort().get() : name,
        config.getString("zone"),
        config.getInt("capacity"),
        config.getDuration("lost-after"));
  }

  /**
   * Returns the path of the directory that contains the {@link PlacementFiles}, given the
   * configuration section {@code pekko-raft}.
   */
  public static String directoryOf(Config raft) {
    return directoryIn(raft.getString("data-dir"));
  }

  public static String directoryIn(String dataDirectory) {
    return dataDirectory + "/placement";
  }
}
