package io.pekkoraft.sharding;

import com.typesafe.config.Config;
import io.pekkoraft.internal.common.util.FormerSettings;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.common.util.Slices;
import java.time.Duration;
import java.util.OptionalInt;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Settings of replicated entities. {@code reference.conf} describes each of them under {@code
 * pekko-raft.event-store} and {@code pekko-raft.sharding}.
 *
 * @param groups the number of Raft groups, from 1 to 1024; empty for that of the existing store, or
 *     one in a new store
 * @param replicas the number of peers of each group, from 1 to 9
 * @param passivateIdleAfter the time without a command after which the node that leads the group
 *     passivates an entity; positive
 * @param maxWaiting the maximum number of commands of an entity that wait to be processed, at least
 *     1
 */
public record ShardingSettings(
    OptionalInt groups, int replicas, Duration passivateIdleAfter, int maxWaiting) {

  /** The maximum number of replicas of a group. */
  public static final int MAX_REPLICAS = 9;

  public ShardingSettings {
    groups.ifPresent(count -> requireInRange("event-store.groups", count, Slices.COUNT));
    requireInRange("event-store.replicas", replicas, MAX_REPLICAS);
    if (passivateIdleAfter.isNegative() || passivateIdleAfter.isZero()) {
      throw new IllegalArgumentException(
          "pekko-raft.sharding.passivate-idle-after = "
              + SettingsReader.text(passivateIdleAfter)
              + ": it must be positive.");
    }
    requireInRange("sharding.max-waiting", maxWaiting, Integer.MAX_VALUE);
  }

  private static void requireInRange(String key, int value, int max) {
    if (value < 1 || value > max) {
      throw new IllegalArgumentException(
          "pekko-raft." + key + " = " + value + ": it must be from 1 to " + max + ".");
    }
  }

  /** Reads the settings of an actor system. */
  public static ShardingSettings create(ActorSystem<?> system) {
    return create(system.settings().config().getConfig("pekko-raft"));
  }

  /**
   * Reads the settings from a configuration.
   *
   * @param raft the section {@code pekko-raft}
   * @throws IllegalArgumentException if a value is out of range; the message names the setting
   */
  public static ShardingSettings create(Config raft) {
    FormerSettings.refuseInSection(raft);
    return new ShardingSettings(
        raft.getString("event-store.groups").equals("auto")
            ? OptionalInt.empty()
            : OptionalInt.of(raft.getInt("event-store.groups")),
        raft.getInt("event-store.replicas"),
        raft.getDuration("sharding.passivate-idle-after"),
        raft.getInt("sharding.max-waiting"));
  }
}
