package io.pekkoraft.internal.group;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigUtil;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Finds the keys under {@code pekko-raft} that no {@code reference.conf} defines, such as
 * misspelled or renamed settings.
 */
final class UnknownSettingsCheck {
  private static final String ROOT = "pekko-raft";

  /** The sections whose keys {@code reference.conf} does not list. */
  private static final Pattern FREE_FORM =
      Pattern.compile(
          "pekko-raft\\.([^.]*dispatcher|leadership\\.priorities|demo"
              + "|persistence(?!\\.namespace)"
              + "|local-journal\\.event-adapters|local-journal\\.event-adapter-bindings)\\.");

  /**
   * Parsed once, because a simulation starts thousands of nodes. Not {@code
   * ConfigFactory.defaultReference}, which also contains the system properties.
   */
  private static final Config REFERENCE =
      ConfigFactory.parseResources(UnknownSettingsCheck.class.getClassLoader(), "reference.conf")
          .withOnlyPath(ROOT);

  private UnknownSettingsCheck() {}

  /** Logs one warning that names all unknown keys, if there are any. */
  static void warnOfUnknownKeys(Config config) {
    var unknown = unknownKeys(config);
    if (!unknown.isEmpty()) {
      LoggerFactory.getLogger(UnknownSettingsCheck.class)
          .warn(
              "Pekko Raft does not know the settings {}. Compare their names with its"
                  + " reference.conf, and correct or remove them. Move settings of your own out of"
                  + " pekko-raft.",
              unknown);
    }
  }

  static List<String> unknownKeys(Config config) {
    var reference = REFERENCE.resolveWith(config);
    return config.withOnlyPath(ROOT).entrySet().stream()
        .map(Map.Entry::getKey)
        .filter(key -> !reference.hasPathOrNull(key))
        .filter(key -> !FREE_FORM.matcher(key).lookingAt() && !isJournalPluginKey(key, config))
        .sorted()
        .toList();
  }

  /**
   * Whether the key is under {@code pekko-raft.local-journal} and names a setting that Pekko
   * defines for all journal plugins.
   */
  private static boolean isJournalPluginKey(String key, Config config) {
    return key.startsWith(ROOT + ".local-journal.")
        && config
            .getObject("pekko.persistence.journal-plugin-fallback")
            .containsKey(ConfigUtil.splitPath(key).get(2));
  }
}
