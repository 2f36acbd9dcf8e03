package io.pekkoraft.internal.core.common.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigUtil;
import io.pekkoraft.internal.core.common.util.OptionalModule;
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
   * The keys that {@code reference.conf} lists under {@code pekko-raft}. Unlike {@code
   * ConfigFactory.defaultReference}, the unresolved form lacks the system properties. Typesafe
   * Config has normally cached it, so the files are not parsed again.
   */
  private static final Set<String> LISTED =
      keysOf(
          ConfigFactory.defaultReferenceUnresolved(UnknownSettingsCheck.class.getClassLoader())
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
              "version")); // Maven passes -Dpekko-raft.version on to the tests of an application.

  /** The keys of the journal's plugins, which are valid if the application has that module. */
  private static final Pattern OF_PLUGINS =
      Pattern.compile(
          String.join(
              "|",
              "persistence\\.(journal|snapshot-store|state)\\..+",
              "persistence\\.(timeout|query\\.(class|namespace|write-plugin|replay-dispatcher))",
              "persistence\\.query\\.skip-unreadable"));

  private static final boolean HAS_PLUGINS = OptionalModule.JOURNAL.isPresent();

  private UnknownSettingsCheck() {}

  /**
   * Checks the section {@code pekko-raft} for keys that are not known settings.
   *
   * @param section the content of the section {@code pekko-raft}
   * @throws IllegalArgumentException if the check finds unknown keys. The message lists all of them
   */
  public static void refuseInSection(Config section) {
    var unknown = keysOf(section).stream().filter(key -> !isSetting(key)).sorted().toList();
    if (!unknown.isEmpty()) {
      throw new IllegalArgumentException(
          "Pekko Raft does not know the settings "
              + unknown.stream().map(key -> ROOT + "." + key).toList()
              + ". Compare their names with its reference.conf, and correct or remove them. Move"
              + " settings of your own out of pekko-raft."
              + OptionalModule.missingFor(unknown)
                  .map(module ->
                      " Settings such as "
                          + ROOT
                          + "."
                          + unknown.stream().filter(module::owns).findFirst().orElseThrow()
                          + " need "
                          + module.advice())
                  .orElse(""));
    }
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
        || HAS_PLUGINS && OF_PLUGINS.matcher(key).matches()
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
