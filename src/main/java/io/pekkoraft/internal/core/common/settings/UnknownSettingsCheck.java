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
 * Rejects configuration keys under {@code pekko-raft} that are not settings of this library. If a
 * misspelled or removed key were ignored, a node could start with an empty data directory (the
 * directory in which the node stores its data), or with different replicas than intended.
 */
public final class UnknownSettingsCheck {
  private static final String ROOT = "pekko-raft";

  /**
   * The keys that {@code reference.conf} lists under {@code pekko-raft}. The file is parsed
   * directly, because {@code ConfigFactory.defaultReference} also contains the system properties.
   */
  private static final Set<String> LISTED =
      keysOf(
          ConfigFactory.parseResources(
                  UnknownSettingsCheck.class.getClassLoader(), "reference.conf")
              .getConfig(ROOT));

  /**
   * Valid keys that {@code reference.conf} does not list. {@link #isSetting} also accepts the keys
   * with which tests override the {@link InternalLimits}, and Pekko's common settings of a journal
   * plugin in the section {@code local-journal}.
   */
  private static final Pattern UNLISTED =
      Pattern.compile(
          String.join(
              "|",
              "[^.]*dispatcher", // A dispatcher may be set to the name of another dispatcher.
              "([^.]*dispatcher|leadership\\.priorities|demo)\\..+",
              "local-journal\\.event-adapter(s|-bindings)\\..+",
              "persistence\\.(journal|snapshot-store|state)\\..+",
              "persistence\\.(timeout|query\\.(class|namespace|write-plugin|replay-dispatcher))",
              "persistence\\.query\\.skip-unreadable",
              "version")); // Maven passes -Dpekko-raft.version on to the tests of an application.

  private UnknownSettingsCheck() {}

  /**
   * Checks the section {@code pekko-raft} for keys that are not known settings.
   *
   * @param section the content of the section {@code pekko-raft}
   * @throws IllegalArgumentException if the check finds unknown keys. The message lists all of them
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

  /**
   * Returns advice to rename each unknown key in the section {@code event-store} for which the
   * section {@code placement} has a setting of the same name. Those settings were in {@code
   * event-store} in version 0.3.0.
   */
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

  /**
   * Performs the check of {@link #refuseInSection} on the section {@code pekko-raft} of a whole
   * configuration.
   */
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
