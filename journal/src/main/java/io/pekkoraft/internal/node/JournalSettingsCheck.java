package io.pekkoraft.internal.node;

import com.typesafe.config.Config;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks at startup whether a node that runs without the replicated journal (the library's Pekko
 * Persistence plugin) has certain settings that apply only to that journal. Such a node is meant to
 * run machine groups (Raft groups with the application's own state machines), and would ignore
 * these settings.
 *
 * <p>Most of the settings only cause a warning. A configured archive (the continuous backup of the
 * replicated journal) fails the start, because the operator would otherwise believe that the
 * machine groups are being archived.
 */
final class JournalSettingsCheck {
  private static final Logger LOG = LoggerFactory.getLogger(JournalSettingsCheck.class);
  private static final String ARCHIVE = "pekko-raft.archive.location";

  /**
   * The settings of the replicated journal that cause a warning instead of an error, because
   * ignoring them loses no data.
   */
  private static final List<String> UNUSED =
      List.of(
          "pekko-raft.event-store.groups",
          "pekko-raft.event-store.copy-rate",
          "pekko-raft.event-store.erase-within");

  private static final Set<String> LIBRARY_FILES =
      Set.of("reference.conf", "pekko-raft-journal-test.conf");

  private JournalSettingsCheck() {}

  /**
   * Logs a warning if the application has settings that have no effect.
   *
   * @throws IllegalArgumentException if an archive is configured
   */
  static void run(Config config) {
    if (!Set.of("", "off").contains(config.getString(ARCHIVE))) {
      throw new IllegalArgumentException(
          ARCHIVE
              + " is set, but the continuous archive and its standby need the journal, and this"
              + " node includes only \"pekko-raft-cluster\". Remove the setting, and schedule"
              + " `pekko-raft ctl backup` instead.");
    }
    var unused = unusedSettings(config);
    if (!unused.isEmpty()) {
      LOG.warn(
          "The settings {} have no effect, because this cluster has no journal. Remove them.",
          unused);
    }
  }

  static List<String> unusedSettings(Config config) {
    return UNUSED.stream().filter(key -> isSetByApplication(config, key)).toList();
  }

  private static boolean isSetByApplication(Config config, String key) {
    var resource = config.getValue(key).origin().resource();
    return !LIBRARY_FILES.contains(Objects.toString(resource));
  }
}
