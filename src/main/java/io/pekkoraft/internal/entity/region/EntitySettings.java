package io.pekkoraft.internal.entity.region;

import io.pekkoraft.internal.common.util.SettingsReader;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;

/** The settings under {@code pekko-raft.sharding}, which {@code reference.conf} describes. */
public record EntitySettings(Duration passivateIdleAfter, int maxWaiting) {
  /**
   * @throws IllegalArgumentException if a value is out of range; the message names the setting
   */
  public static EntitySettings of(ActorSystem<?> system) {
    var config = system.settings().config();
    var key = "pekko-raft.sharding.passivate-idle-after";
    var idle = config.getDuration(key);
    if (idle.isNegative() || idle.isZero()) {
      throw new IllegalArgumentException(
          key + " = " + SettingsReader.text(idle) + ": it must be positive.");
    }
    return new EntitySettings(
        idle, SettingsReader.count(config, "pekko-raft.sharding.max-waiting", Integer.MAX_VALUE));
  }
}
