package io.pekkoraft.internal.core.common.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigUtil;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Refuses the keys under {@code pekko-raft} that are no settings. Ignoring a misspelled or removed
 * one could start a node with an empty data directory, or with other replicas than intended.
 */
public final class UnknownSettingsCheck {
  private static final String ROOT = "pekko-raft";

  /** Not from {@code ConfigFactory.defaultReference}, which also contains the system properties. */
  private static final Set<String> LISTED =
      keysOf(
          ConfigFactory.parseResources(
                  UnknownSettingsCheck.class.getClassLoader(), "reference.conf")
              .getConfig(ROOT));

  /** The valid keys that {@code reference.conf} does not list. */
  private static final Pattern UNLISTED =
      Pattern.compile(
          String.join(
              "|",
              "[^.]*dispatcher", // An alias of another dispatcher.
              "([^.]*dispatcher|leadership\\.priorities|demo)\\..+",
              "local-journal\\.event-adapter(s|-bindings)\\..+",
              "persistence\\.(journal|snapshot-store|state)\\..+",
              "persistence\\.(timeout|query\\.(class|namespace|write-plugin|replay-dispatcher))",
              "persistence\\.query\\.skip-unreadable",
              "version")); // Maven passes -Dpekko-raft.version on to the tests of an application.

  private UnknownSettingsCheck() {}

  /**
   * @param section the content of the section {@code pekko-raft}
   * @throws IllegalArgumentException that names all unknown keys
   */
  public static void refuseInSection(Config section) {
    var unknown =
        keysOf(section).stream()
            .filter(key -> !isSetting(key))
            .sorted()
            .map(key -> ROOT + "." + key)
            .toList();
    if (!unknown.isEmpty()) {
      throw new IllegalArgumentException(
          "Pekko Raft does not know the settings "
              + unknown
              + ". Compare their names with its reference.conf, and correct or remove them. Move"
              + " settings of your own out of pekko-raft."
              + adviceForMovedKeys(unknown));
    }
  }

  /** Version 0.3.0 had the settings of the placement in the section of the event store. */
  private static String adviceForMovedKeys(List<String> unknown) {
    var advice = new StringBuilder();
    for (var key : unknown) {
      var moved = key.replace(ROOT + ".event-store.", "placement.");
      if (LISTED.contains(moved)) {
        advice.append(" Rename " + key + " to " + ROOT + "." + moved + ".");
      }
    }
    return advice.toString();
  }

  /** Like {@link #refuseInSection}, for a whole configuration. */
  public static void refuse(Config config) {
    refuseInSection(config.getConfig(ROOT));
  }

  private static Set<String> keysOf(Config config) {
    return config.entrySet().stream().map(Map.Entry::getKey).collect(Collectors.toSet());
  }

  private static boolean isSetting(String key) {
    return LISTED.contains(key)
        || UNLISTED.matcher(key).matches()
        || isOfEveryJournalPlugin(key)
        || InternalLimits.isReplacedBy(key);
  }

  private static boolean isOfEveryJournalPlugin(String key) {
    return key.startsWith("local-journal.")
        && ConfigFactory.defaultReference()
            .getObject("pekko.persistence.journal-plugin-fallback")
            .containsKey(ConfigUtil.splitPath(key).get(1));
  }
}
