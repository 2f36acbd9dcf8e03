package io.pekkoraft.internal.placement;

import com.typesafe.config.Config;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.placement.plan.GroupCountRule;
import io.pekkoraft.internal.placement.plan.PlacementRules;
import io.pekkoraft.internal.placement.plan.RegroupingPlanner;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The shape of the event store, from {@code pekko-raft.event-store}.
 *
 * @param regroupingRate in bytes per second
 * @param stableAfter see {@link RegroupingPlanner.Settings}
 */
public record StoreSettings(
    GroupCountRule groupCount, int replicas, long regroupingRate, Duration stableAfter) {
  private static final String REGROUPING = "pekko-raft.event-store.regrouping.";

  /** A copy for the least gain needs 1.3 times a disk's replicas, so it fits up to 43 %. */
  private static final int MAX_SPLIT_PERCENT = 40;

  /** Also the number of groups of a new store. */
  public int minGroups() {
    return groupCount.minGroups();
  }

  RegroupingPlanner.Settings regrouping() {
    return new RegroupingPlanner.Settings(stableAfter, regroupingRate);
  }

  /**
   * @throws IllegalArgumentException if a value is out of range; the message names the setting
   */
  public static StoreSettings of(ActorSystem<?> system) {
    return of(system.settings().config());
  }

  static StoreSettings of(Config config) {
    var rate = REGROUPING + "rate";
    if (config.getBytes(rate) < 64 << 10) {
      throw new IllegalArgumentException(
          rate + " = " + config.getBytes(rate) + " bytes: it must be at least 64 KiB.");
    }
    var stableAfter = config.getDuration(REGROUPING + "stable-after");
    if (stableAfter.isNegative()) {
      throw new IllegalArgumentException(
          REGROUPING
              + "stable-after = "
              + SettingsReader.text(stableAfter)
              + ": it must not be negative.");
    }
    var splitAt = config.getDouble(REGROUPING + "split-at-percent");
    if (splitAt < 0 || splitAt > MAX_SPLIT_PERCENT || splitAt != (int) splitAt) {
      throw new IllegalArgumentException(
          REGROUPING
              + "split-at-percent = "
              + splitAt
              + ": it must be a whole number from 0 to "
              + MAX_SPLIT_PERCENT
              + ", so that a copy fits.");
    }
    return new StoreSettings(
        new GroupCountRule(
            config.getBoolean(REGROUPING + "automatic"),
            SettingsReader.count(config, "pekko-raft.event-store.min-groups", Slices.COUNT),
            (int) splitAt),
        SettingsReader.count(
            config, "pekko-raft.event-store.replicas", PlacementRules.MAX_REPLICAS),
        config.getBytes(rate),
        stableAfter);
  }
}
