package io.pekkoraft.javadsl;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The validated settings for the peers (members) and clients of a Raft group. The section {@code
 * pekko-raft} of {@code reference.conf} documents the meaning, unit and range of each setting. This
 * class is immutable.
 *
 * <pre>{@code
 * var settings = RaftSettings.create(system, ConfigFactory.parseString("client.timeout = 1 minute"));
 * var counter = RaftGroup.spawn(system, "counter", peers, Counter::new, settings);
 * }</pre>
 */
public final class RaftSettings {
  private final PeerSettings values;

  private RaftSettings(PeerSettings values) {
    this.values = values;
  }

  /**
   * Reads the settings of an actor system.
   *
   * @throws IllegalArgumentException if a key is unknown or a value is out of range; the message
   *     names the setting
   * @throws ConfigException if a value has the wrong type
   */
  public static RaftSettings create(ActorSystem<?> system) {
    return new RaftSettings(PeerSettings.create(system));
  }

  /**
   * Reads the settings of an actor system, and overrides some of them.
   *
   * @param overrides the settings to override, with keys that omit the prefix {@code pekko-raft}
   * @throws IllegalArgumentException if a key is unknown or a value is out of range; the message
   *     names the setting
   * @throws ConfigException if a value has the wrong type
   */
  public static RaftSettings create(ActorSystem<?> system, Config overrides) {
    return new RaftSettings(PeerSettings.create(system, overrides));
  }

  /**
   * Reads the settings from a configuration.
   *
   * @param config the section {@code pekko-raft}
   * @throws IllegalArgumentException if a key is unknown or a value is out of range; the message
   *     names the setting
   * @throws ConfigException if a value is missing or has the wrong type
   */
  public static RaftSettings create(Config config) {
    return new RaftSettings(PeerSettings.create(config));
  }

  /** Returns all settings, with keys that omit the prefix {@code pekko-raft}. */
  public Config config() {
    return values.config();
  }

  PeerSettings values() {
    return values;
  }
}
