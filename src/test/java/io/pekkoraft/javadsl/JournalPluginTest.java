package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class JournalPluginTest {
  @TempDir Path directory;

  private interface Preparation {
    void prepare(ActorTestKit kit) throws Exception;
  }

  private interface Scenario {
    void run(RaftGroup group) throws Exception;
  }

  private static void withGroup(Config config, Preparation preparation, Scenario scenario)
      throws Exception {
    var fullConfig =
        config
            .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
            .withFallback(ConfigFactory.load());
    var kit = ActorTestKit.create("any-journal", fullConfig);
    try {
      preparation.prepare(kit);
      var group =
          RaftGroup.spawn(kit.system(), "g", PeerId.setOf("p1", "p2", "p3"), SumMachine::new);
      scenario.run(group);
      await(group.stop());
    } finally {
      kit.shutdownTestKit();
    }
  }

  /**
   * Checks that a group keeps its state across a restart, after snapshots have compacted most of
   * its journal (§7).
   */
  private void assertGroupSurvivesRestart(Config journalConfig, Preparation preparation)
      throws Exception {
    var config =
        ConfigFactory.parseString(
                """
                pekko-raft.snapshots { max-entries = 5, keep-size = 2 KiB }
                pekko-raft.snapshots.dir = "%s"
                """
                    .formatted(directory.resolve("snapshots")))
            .withFallback(journalConfig);
    withGroup(
        config,
        preparation,
        group -> {
          for (var sum = 1L; sum <= 40; sum++) {
            assertThat(await(group.propose(new Add(1)))).isEqualTo(sum);
          }
          assertThat(await(group.propose(new Add(2)))).isEqualTo(42);
        });
    withGroup(
        config,
        kit -> {},
        group -> {
          assertThat(await(group.read(new Get()))).isEqualTo(42);
          assertThat(await(group.propose(new Add(1)))).isEqualTo(43);
        });
    try (var snapshots = Files.walk(directory.resolve("snapshots"))) {
      assertThat(snapshots.filter(Files::isRegularFile)).hasSizeGreaterThanOrEqualTo(3);
    }
  }

  @Test
  @DisplayName("a group survives a restart on the embedded journal")
  void embedded() throws Exception {
    assertGroupSurvivesRestart(
        ConfigFactory.parseString("pekko-raft.data-dir = \"" + directory + "\""), kit -> {});
  }

  @Test
  @DisplayName("a group survives a restart on a database, with pekko-persistence-jdbc")
  void jdbc() throws Exception {
    var config =
        ConfigFactory.parseString(
                "pekko-persistence-jdbc.shared-databases.slick.db.url = \"jdbc:h2:file:"
                    + directory.resolve("h2")
                    + ";DATABASE_TO_UPPER=false;DB_CLOSE_ON_EXIT=FALSE\"")
            .withFallback(ConfigFactory.parseResources("jdbc.conf"));
    assertGroupSurvivesRestart(config, kit -> await(SchemaUtils.createIfNotExists(kit.system())));
  }
}
