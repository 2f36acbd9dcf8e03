package io.pekkoraft.internal.placement;

import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.placement.plan.PlacementRules;
import java.util.OptionalInt;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The shape of a new event store, from {@code pekko-raft.event-store}.
 *
 * @param groups empty for the number of the existing store, or one in a new store
 */
public record StoreSettings(OptionalInt groups, int replicas) {
  /**
   * @throws IllegalArgumentException if a value is out of range; the message names the setting
   */
  public static StoreSettings of(ActorSystem<?> system) {
    var config = system.settings().config();
    var groups = "pekko-raft.event-store.groups";
    return new StoreSettings(
        config.getString(groups).equals("auto")
            ? OptionalInt.empty()
            : OptionalInt.of(SettingsReader.count(config, groups, Slices.COUNT)),
        SettingsReader.count(
            config, "pekko-raft.event-store.replicas", PlacementRules.MAX_REPLICAS));
  }
}
