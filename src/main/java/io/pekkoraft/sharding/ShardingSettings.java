package io.pekkoraft.sharding;

import static io.pekkoraft.internal.util.Records.with;

import com.typesafe.config.Config;
import io.pekkoraft.internal.util.SettingsReader;
import io.pekkoraft.internal.util.Slices;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Settings of replicated entities. {@code reference.conf} describes each of them under {@code
 * pekko-raft.sharding}.
 *
 * @param groups the number of Raft groups into which the entities are hashed, from 1 to 1024
 * @param replicas the number of peers of each group, from 1 to 9
 * @param maxActiveEntities the maximum number of active entities of a group, at least 1. The state
 *     of an active entity is kept in memory as an object; other entities are kept serialized
 * @param passivateIdleAfter the time without a command after which the node that leads the group
 *     passivates an entity; positive
 * @param maxInFlight the maximum number of commands of an entity that are processed but not
 *     committed, at least 1
 * @param maxWaiting the maximum number of commands of an entity that wait to be processed, at least
 *     1
 * @param maxRetries the maximum number of times that a command is processed again because another
 *     node has changed the entity, at least 1. After the last retry, the command is refused
 */
public record ShardingSettings(
    int groups,
    int replicas,
    int maxActiveEntities,
    Duration passivateIdleAfter,
    int maxInFlight,
    int maxWaiting,
    int maxRetries) {

  private static final int MAX_REPLICAS = 9;

  public ShardingSettings {
    requireInRange("groups", groups, Slices.COUNT);
    requireInRange("replicas", replicas, MAX_REPLICAS);
    requireInRange("max-active-entities", maxActiveEntities, Integer.MAX_VALUE);
    if (passivateIdleAfter.isNegative() || passivateIdleAfter.isZero()) {
      throw new IllegalArgumentException(
          "pekko-raft.sharding.passivate-idle-after = "
              + SettingsReader.text(passivateIdleAfter)
              + ": it must be positive.");
    }
    requireInRange("max-in-flight", maxInFlight, Integer.MAX_VALUE);
    requireInRange("max-waiting", maxWaiting, Integer.MAX_VALUE);
    requireInRange("max-retries", maxRetries, Integer.MAX_VALUE);
  }

  private static void requireInRange(String key, int value, int max) {
    if (value < 1 || value > max) {
      throw new IllegalArgumentException(
          "pekko-raft.sharding." + key + " = " + value + ": it must be from 1 to " + max + ".");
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
    return SettingsReader.read(ShardingSettings.class, raft, "sharding");
  }

  public ShardingSettings withReplicas(int replicas) {
    return with(this, "replicas", replicas);
  }

  public ShardingSettings withGroups(int groups) {
    return with(this, "groups", groups);
  }

  public ShardingSettings withMaxActiveEntities(int maxActiveEntities) {
    return with(this, "maxActiveEntities", maxActiveEntities);
  }

  public ShardingSettings withPassivateIdleAfter(Duration passivateIdleAfter) {
    return with(this, "passivateIdleAfter", passivateIdleAfter);
  }

  public ShardingSettings withMaxInFlight(int maxInFlight) {
    return with(this, "maxInFlight", maxInFlight);
  }

  public ShardingSettings withMaxWaiting(int maxWaiting) {
    return with(this, "maxWaiting", maxWaiting);
  }

  public ShardingSettings withMaxRetries(int maxRetries) {
    return with(this, "maxRetries", maxRetries);
  }
}
