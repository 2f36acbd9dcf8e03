package io.pekkoraft.internal.sharding.placement;

import com.typesafe.config.Config;
import io.pekkoraft.internal.util.SettingsReader;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.Address;

/**
 * The settings of a node's store, and of the placement of replicas. {@code reference.conf}
 * describes each of them under {@code pekko-raft.sharding}.
 */
record PlacementSettings(
    String role,
    String directory,
    String nodeName,
    String zone,
    int capacity,
    Duration lostAfter,
    int movesPerStore,
    Optional<Duration> slowStart,
    Optional<Duration> balanceLeadersAfter) {
  private static final int MAX_CAPACITY = 1_000_000;
  private static final int MAX_MOVES = 100;

  PlacementSettings {
    requireInRange("capacity", capacity, MAX_CAPACITY);
    requireInRange("moves-per-store", movesPerStore, MAX_MOVES);
    requirePositive("lost-after", lostAfter);
    slowStart.ifPresent(duration -> requirePositive("slow-start", duration));
    balanceLeadersAfter.ifPresent(wait -> requirePositive("balance-leaders-after", wait));
  }

  private static void requireInRange(String key, int value, int max) {
    if (value < 1 || value > max) {
      throw new IllegalArgumentException(
          "pekko-raft.sharding." + key + " = " + value + ": it must be from 1 to " + max + ".");
    }
  }

  private static void requirePositive(String key, Duration value) {
    if (value.isNegative() || value.isZero()) {
      throw new IllegalArgumentException(
          "pekko-raft.sharding."
              + key
              + " = "
              + SettingsReader.text(value)
              + ": it must be positive.");
    }
  }

  /**
   * @param raft the section {@code pekko-raft}
   * @param node the address of the node, which is its name if none is configured
   * @throws IllegalArgumentException if a value is out of range; the message names the setting
   */
  static PlacementSettings create(Config raft, Address node) {
    var config = raft.getConfig("sharding");
    var directory = config.getString("dir");
    var name = config.getString("node-name");
    return new PlacementSettings(
        config.getString("role"),
        directory.isEmpty() ? raft.getString("journal.dir") + "/sharding" : directory,
        name.isEmpty() ? node.getHost().get() + ":" + node.getPort().get() : name,
        config.getString("zone"),
        config.getInt("capacity"),
        config.getDuration("lost-after"),
        config.getInt("moves-per-store"),
        SettingsReader.durationOrOff(config, "slow-start"),
        SettingsReader.durationOrOff(config, "balance-leaders-after"));
  }
}
