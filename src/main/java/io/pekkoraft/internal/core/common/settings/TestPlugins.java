package io.pekkoraft.internal.core.common.settings;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import java.util.Set;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Recognizes a test that has put Pekko's in-memory plugins on top of the application's settings.
 * Its actor system opens no file and no port of this library by itself.
 */
public final class TestPlugins {
  /** The ids of Pekko's journal plugins that keep their events in memory. */
  public static final Set<String> JOURNALS_IN_MEMORY =
      Set.of("pekko.persistence.journal.inmem", DataDirectory.TEST_KIT_JOURNAL);

  private static final String TEST_KIT = "pekko.persistence.testkit.";

  private TestPlugins() {}

  /**
   * The journal {@code inmem} alone does not count: applications that keep only snapshots or
   * durable states use it in production. Without the replicated journal, {@code inmem} never
   * counts, because the application's own plugins then say nothing about its machine groups.
   */
  public static boolean areUsedBy(ClassicActorSystemProvider system) {
    var config = system.classicSystem().settings().config();
    var persistence = config.getConfig("pekko.persistence");
    var journal = persistence.getString("journal.plugin");
    return journal.startsWith(TEST_KIT)
        || persistence.getString("state.plugin").startsWith(TEST_KIT)
        || journal.equals("pekko.persistence.journal.inmem")
            && !IncludedConfigs.isWithoutJournal(config)
            && persistence.getString("snapshot-store.plugin").startsWith("pekko.persistence.");
  }
}
