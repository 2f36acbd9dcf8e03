package io.pekkoraft.internal.core.common.settings;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import java.util.Set;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Detects a test that has overridden the application's persistence settings with Pekko's in-memory
 * plugins. In the actor system of such a test, this library does not open any file or port
 * automatically. However, the library does start its Raft node if the test sets {@code
 * pekko-raft.temporary-data-dir} and uses the library's cluster configuration without the
 * replicated journal.
 */
public final class TestPlugins {
  /** The ids of Pekko's journal plugins that keep their events in memory. */
  public static final Set<String> JOURNALS_IN_MEMORY =
      Set.of("pekko.persistence.journal.inmem", DataDirectory.TEST_KIT_JOURNAL);

  private static final String TEST_KIT = "pekko.persistence.testkit.";

  private TestPlugins() {}

  /**
   * Returns true if the actor system is configured with Pekko's test plugins. This is the case if
   * the journal or the durable state store is that of the persistence test kit. It is normally also
   * the case if the journal is {@code inmem} and the snapshot store is one of Pekko's own plugins.
   *
   * <p>The {@code inmem} journal alone does not indicate a test, because applications that store
   * only snapshots or durable states use it in production. If the application includes this
   * library's cluster configuration but not the configuration of the library's replicated Pekko
   * Persistence journal, {@code inmem} never indicates a test, because the application's
   * persistence plugins are then unrelated to the state machines that it runs with {@code
   * ClusterRaft}.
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
