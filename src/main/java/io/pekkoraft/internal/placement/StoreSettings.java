package io.pekkoraft.internal.placement;

import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.placement.plan.PlacementRules;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The shape of the event store, from {@code pekko-raft.event-store}.
 *
 * @param minGroups also the number of groups of a new store
 * @param regroupingRate in bytes per second
 */
public record StoreSettings(int minGroups, int replicas, long regroupingRate) {
  /**
   * @throws IllegalArgumentException if a value is out of range; the message names the setting
   */
  public static StoreSettings of(ActorSystem<?> system) {
    var config = system.settings().config();
    var rate = "pekko-raft.event-store.regrouping.rate";
    if (config.getBytes(rate) < 64 << 10) {
      throw new IllegalArgumentException(
          rate + " = " + config.getBytes(rate) + " bytes: it must be at least 64 KiB.");
    }
    return new StoreSettings(
        SettingsReader.count(config, "pekko-raft.event-store.min-groups", Slices.COUNT),
        SettingsReader.count(
            config, "pekko-raft.event-store.replicas", PlacementRules.MAX_REPLICAS),
        config.getBytes(rate));
  }
}
