package io.pekkoraft.internal.cluster.placement;

import com.typesafe.config.Config;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.common.util.Slices;
import org.apache.pekko.actor.typed.ActorSystem;

/** The number of event groups, and the number of replicas of each group in a new cluster. */
public record StoreSettings(int groups, int replicas) {

  /**
   * @throws IllegalArgumentException if a value is out of range; the message names the setting
   */
  public static StoreSettings of(ActorSystem<?> system) {
    return of(system.settings().config());
  }

  static StoreSettings of(Config config) {
    return new StoreSettings(
        SettingsReader.count(config, "pekko-raft.event-store.groups", Slices.COUNT),
        SettingsReader.count(config, "pekko-raft.placement.replicas", PlacementRules.MAX_REPLICAS));
  }
}
