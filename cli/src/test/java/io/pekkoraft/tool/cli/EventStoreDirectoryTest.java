package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.group.PeerStorage;
import io.pekkoraft.internal.store.BitFlips;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import io.pekkoraft.internal.store.replica.ReplicaStateMachine;
import io.pekkoraft.javadsl.RaftGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a data directory whose event store holds all three replicas of one group. The tests restart
 * and erase the replicas, and inspect the directory with the commands {@code journal dump} and
 * {@code journal verify}.
 */
@FullTier
class EventStoreDirectoryTest {
  private static final String GROUP = "stored";
  private static final SortedSet<PeerId> PEERS = PeerId.setOf("p1", "p2", "p3");
  private static final byte[] KEY = {1};

  @TempDir Path data;

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(30, TimeUnit.SECONDS).join();
  }

  private void withGroup(BiConsumer<ActorSystem<?>, RaftGroup> body) {
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", data.toString()))
                .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
                .withFallback(ConfigFactory.load()));
    try {
      NodeStore.get(kit.system()).open();
      body.accept(
          kit.system(), RaftGroup.spawn(kit.system(), GROUP, PEERS, ReplicaStateMachine::new));
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static Batch batch(int number) {
    return new Batch(0, number, Mutations.builder().put(KEY, new byte[number]).build());
  }

  @BeforeEach
  void writeAroundCheckpoint() {
    withGroup((system, group) -> {
      await(group.propose(batch(1)));
      for (var peer : PEERS) {
        await(NodeStore.get(system).replica(GROUP, peer).whenStored(1));
        await(group.admin().takeSnapshot(peer, Duration.ofSeconds(30)));
      }
      await(group.propose(batch(2)));
    });
  }

  private String verify() {
    return Shell.run("journal", "verify", data.toString()).out();
  }

  @Test
  @DisplayName("the replicas restart with their data, refuse to skip entries, and can be erased")
  void restartAndErase() {
    withGroup((system, group) -> {
      for (var peer : PEERS) {
        var replica = NodeStore.get(system).replica(GROUP, peer);
        await(replica.whenStored(2));
        assertThat(await(replica.read(2, view -> view.get(KEY))).orElseThrow()).hasSize(2);
      }
      assertThatThrownBy(() -> await(group.admin().skipEntry(LogIndex.of(99), PeerId.setOf())))
          .hasMessageContaining("can't undo");
      await(group.stop());
      await(
          PeerStorage.erase(
              system,
              GROUP,
              PEERS.first(),
              PeerSettings.create(system),
              new ReplicaStateMachine()));
    });

    assertThat(data.resolve("state").toFile().list((parent, name) -> name.startsWith(GROUP)))
        .containsExactlyInAnyOrder("stored.p2", "stored.p3");
  }

  @Test
  @DisplayName("dump shows batches, and verify finds a damaged and a missing event store")
  void tools() throws IOException {
    var state = data.resolve("state");
    var files = BitFlips.files(state, ".*");
    assertThat(Shell.run("journal", "dump", "--commands", data.toString()).out())
        .contains("Batch[epoch=0, number=2, mutations=11 bytes]");
    assertThat(verify()).contains("is intact");
    assertThat(BitFlips.files(state, ".*")).isEqualTo(files);

    var table = BitFlips.files(state, ".*[.]sst").get(0);
    var bytes = Files.readAllBytes(table);
    bytes[5] ^= 1;
    Files.write(table, bytes);
    assertThat(verify()).contains("DAMAGED: The event store", table.getFileName().toString());

    Files.move(state, data.resolve("moved"));
    assertThat(verify()).contains("DAMAGED: stored/p1: the event store ends at batch 0");
  }
}
