package io.pekkoraft.internal.cluster.placement.node;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import org.apache.pekko.actor.Address;

/**
 * The settings of a node's data directory, and of the placement of replicas. {@code reference.conf}
 * describes each of them under {@code pekko-raft.placement}.
 */
public record PlacementSettings(String nodeName, String zone, int capacity, Duration lostAfter) {
  /**
   * The number of replicas that move to or from a node at the same time. More would not end sooner,
   * because a node receives one copy at a time, at {@code copy-rate}.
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
   * @param raft the section {@code pekko-raft}
   * @param node the address of the node, which is its name if none is configured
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

  /** The directory of the {@link PlacementFiles}, by the section {@code pekko-raft}. */
  public static String directoryOf(Config raft) {
    return directoryIn(raft.getString("data-dir"));
  }

  public static String directoryIn(String dataDirectory) {
    return dataDirectory + "/placement";
  }
}
