package io.pekkoraft.internal.cluster.placement;

import com.typesafe.config.Config;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.common.util.Slices;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The settings that determine the size of the event store.
 *
 * @param groups the number of event groups, which are the Raft groups over which the entities are
 *     distributed ({@code pekko-raft.event-store.groups}), or 0 without the journal module
 * @param replicas the number of replicas of each group in a new cluster ({@code
 *     pekko-raft.placement.replicas})
 */
public record StoreSettings(int groups, int replicas) {
  private static final String GROUPS = "pekko-raft.event-store.groups";

  /**
   * Reads the settings from the configuration of the actor system.
   *
   * @throws IllegalArgumentException if a value is out of range; the message names the setting
   */
  public static StoreSettings of(ActorSystem<?> system) {
    return of(system.settings().config());
  }

  static StoreSettings of(Config config) {
    return new StoreSettings(
        config.hasPath(GROUPS) ? SettingsReader.count(config, GROUPS, Slices.COUNT) : 0,
        SettingsReader.count(config, "pekko-raft.placement.replicas", PlacementRules.MAX_REPLICAS));
  }
}
