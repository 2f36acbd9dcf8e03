package io.pekkoraft;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.javadsl.RaftSettings;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Creates {@link RaftSettings} for a test from the configuration of an actor system and the test's
 * overrides.
 */
public final class TestSettings {
  private TestSettings() {}

  /**
   * Returns the settings of {@code system}, overridden by {@code overrides}.
   *
   * @param overrides settings in HOCON, without the prefix {@code pekko-raft}
   */
  public static RaftSettings of(ActorSystem<?> system, String overrides) {
    return RaftSettings.create(
        InternalLimits.allowedIn(
            ConfigFactory.parseString(overrides)
                .withFallback(system.settings().config().getConfig("pekko-raft"))));
  }
}
