package io.pekkoraft.javadsl;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import java.util.Map;
import java.util.regex.Pattern;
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
  /** The keys that each group reads for itself. All other keys apply to the whole actor system. */
  private static final Pattern OF_GROUP =
      Pattern.compile(
          "(client|election-timeout|heartbeat-interval|leadership|notifications|proposals|reads"
              + "|snapshots|wal|limits-for-tests)(\\..+)?");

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
   * @throws IllegalArgumentException if a key is unknown, a value is out of range, or an override
   *     changes a setting of the whole actor system, such as {@code placement.replicas}; the
   *     message names the setting
   * @throws ConfigException if a value has the wrong type
   */
  public static RaftSettings create(ActorSystem<?> system, Config overrides) {
    var values = PeerSettings.create(system, overrides);
    refuseSettingsOfNode(overrides, system.settings().config().getConfig("pekko-raft"));
    return new RaftSettings(values);
  }

  private static void refuseSettingsOfNode(Config overrides, Config ofNode) {
    var changed =
        overrides.entrySet().stream()
            .map(Map.Entry::getKey)
            .filter(key -> !OF_GROUP.matcher(key).matches())
            .filter(key ->
                !ofNode.hasPath(key) || !ofNode.getValue(key).equals(overrides.getValue(key)))
            .sorted()
            .toList();
    if (!changed.isEmpty()) {
      throw new IllegalArgumentException(
          "The settings "
              + changed
              + " apply to the whole actor system, so one group can't override them. Remove them"
              + " from the group's settings, and set them in application.conf if all groups should"
              + " have them."
              + (changed.contains("data-dir")
                  ? " If the group has run with this data-dir, only its snapshots are stored"
                      + " there. To keep them, replace the override with snapshots.dir = \""
                      + overrides.getString("data-dir")
                      + "/snapshots\"."
                  : ""));
    }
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
