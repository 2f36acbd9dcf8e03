package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentLastSequenceNumberByPersistenceIdQuery;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.javadsl.EventSourcedBehaviorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the setup in which an application's own tests put test settings on top of the production
 * settings. Each test also verifies that nothing is written to the data directory that the
 * production settings name.
 */
@FullTier
class ApplicationTestsTest {
  private static final String TEST = "include \"pekko-raft-test\"\n";

  private final String production = "pekko-raft.http.port = " + FreePorts.next() + "\n";

  @TempDir Path directory;
  private PersistenceSystems systems;

  @BeforeEach
  void create() {
    systems = new PersistenceSystems(directory);
  }

  @AfterEach
  void stop() {
    systems.close();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @DisplayName("systems with Pekko's plugins for tests run at once, and open no store")
  void testKits() throws Exception {
    var inmem =
        ConfigFactory.parseString(
            """
            pekko.persistence.journal.plugin = pekko.persistence.journal.inmem
            pekko.persistence.snapshot-store.plugin = pekko.persistence.no-snapshot-store
            """);
    for (var kit :
        List.of(EventSourcedBehaviorTestKit.config(), PersistenceTestKitPlugin.config(), inmem)) {
      var system =
          systems.startNode(
              "n1",
              "store",
              production
                  + "pekko { remote.artery.canonical.port = 0, cluster.seed-nodes = [] }\npekko = "
                  + kit.getObject("pekko").render());

      assertThat(await(Notebook.write(system, "Cart|1", "a"))).isEqualTo("a");
      assertThat(Node.find(system)).isEmpty();
      assertThatThrownBy(PluginStore.get(system)::client).hasMessageContaining("pekko-raft-test");
    }
  }

  @Test
  @DisplayName(
      "one include gives each system a store of its own, ready at the start and deleted at the end")
  void temporaryStores() throws Exception {
    var all =
        Stream.of(true, true, false)
            .map(isNode -> {
              var system =
                  isNode
                      ? systems.startNode("n1", "store", production + TEST)
                      : systems.start("n1", TEST);
              assertThat(Node.get(system).ready()).isCompleted();
              return system;
            })
            .toList();

    for (var system : all) {
      assertThat(await(Notebook.write(system, "Cart|1", "a", ".", "b"))).isEqualTo("a.b");
      var query =
          PersistenceQuery.get(system)
              .getReadJournalFor(
                  CurrentLastSequenceNumberByPersistenceIdQuery.class,
                  RaftReadJournal.Identifier());
      assertThat(await(query.currentLastSequenceNumberByPersistenceId("Cart|1"))).contains(3L);
      var admin = JournalNode.get(system).store().groups().get(0).admin();
      await(admin.takeSnapshot(admin.peers().iterator().next(), Notebook.TIMEOUT));
      var data = Path.of(DataDirectory.of(system));
      assertThat(data.resolve("snapshots")).isNotEmptyDirectory();

      PersistenceSystems.stop(system);
      assertThat(data).doesNotExist();
    }
  }
}
