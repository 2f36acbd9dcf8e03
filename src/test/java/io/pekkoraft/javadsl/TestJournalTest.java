package io.pekkoraft.javadsl;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.ManualTimeTest.Counter;
import io.pekkoraft.javadsl.ManualTimeTest.Increment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which journal the peers use when an application's test configures an in-memory journal as
 * Pekko's default. Such a test must not write to the data directory unexpectedly.
 */
class TestJournalTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final Config TEST_KIT = PersistenceTestKitPlugin.config();

  @TempDir Path directory;
  private ActorTestKit kit;

  @AfterEach
  void shutdown() {
    kit.shutdownTestKit();
  }

  @Test
  @DisplayName("peers use the journal of Pekko's test kit, and leave the data directory alone")
  void usesTheTestKit() throws Exception {
    start(TEST_KIT);
    var group = RaftGroup.spawn(kit.system(), "counter", Set.of(P1), Counter::new);
    await(group.propose(new Increment()));
    await(group.admin().takeSnapshot(P1, Duration.ofSeconds(30)));
    await(group.propose(new Increment()));
    await(group.admin().restartPeer(P1));

    assertThat(await(group.propose(new Increment()))).isEqualTo(3);
    assertThat(PersistenceTestKit.create(kit.system()).persistedInStorage("raft|counter/p1"))
        .isNotEmpty();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @DisplayName("peers keep a journal that the settings name")
  void keepsANamedJournal() throws Exception {
    start(
        ConfigFactory.parseString("pekko-raft.wal.journal-plugin-id = pekko-raft.local-journal")
            .withFallback(TEST_KIT));
    await(
        RaftGroup.spawn(kit.system(), "counter", Set.of(P1), Counter::new)
            .propose(new Increment()));
    assertThat(directory).isNotEmptyDirectory();
  }

  @Test
  @DisplayName("with the journal inmem, peers use the disk, and a warning names the setting")
  void warnsOfTheDisk() {
    start(
        ConfigFactory.parseString(
            "pekko.persistence.journal.plugin = pekko.persistence.journal.inmem"));
    LoggingTestKit.warn(
            "set pekko-raft.wal.journal-plugin-id = \"pekko-raft.local-journal\" to remove this"
                + " warning. Only in a test, set it to \"pekko.persistence.journal.inmem\"")
        .expect(
            kit.system(), () -> RaftGroup.spawn(kit.system(), "counter", Set.of(P1), Counter::new));
    assertThat(directory).isNotEmptyDirectory();
  }

  private void start(Config journal) {
    var settings =
        Map.of("pekko-raft.data-dir", directory.toString(), "pekko-raft.client.timeout", "60s");
    kit = ActorTestKit.create(ConfigFactory.parseMap(settings).withFallback(journal));
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, SECONDS);
  }
}
