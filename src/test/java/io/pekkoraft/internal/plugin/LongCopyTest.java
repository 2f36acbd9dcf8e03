package io.pekkoraft.internal.plugin;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.Transfers.transferLeadership;
import static io.pekkoraft.internal.plugin.Notebook.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.eventstore.replica.StoredReplica;
import io.pekkoraft.internal.eventstore.rocksdb.RocksEngine;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class LongCopyTest {
  /** The copy has six parts, and takes at least 12 s. */
  private static final String SETTINGS =
      """
      pekko-raft.event-store { groups = 1, copy-rate = 2 MiB }
      pekko-raft.snapshots { keep-size = 0, max-entries = 1000 }
      """;

  private final Random random = new Random(1);
  private final Map<String, ActorSystem<Void>> nodes = new HashMap<>();
  private final Map<String, String> acknowledged = new HashMap<>();
  @TempDir private Path directory;
  private PersistenceSystems systems;

  @Test
  @DisplayName("a node that has lost its disk gets one copy, under writes and across an election")
  void refill() throws Exception {
    systems = new PersistenceSystems(directory);
    try {
      List.of("n1", "n2", "n3").forEach(this::start);
      for (var id = 0; id < 48; id++) {
        append("Note|" + id, 384 << 10);
      }
      awaitReplicated();
      PersistenceSystems.stop(nodes.get("n3"));
      Files.move(directory.resolve("n3"), directory.resolve("lost"));
      var admin = Node.get(nodes.get("n1")).groups().get(0).admin();
      await(admin.takeSnapshot(peerOf("n1"), Notebook.TIMEOUT));
      await(admin.takeSnapshot(peerOf("n2"), Notebook.TIMEOUT));
      transferLeadership(admin, peerOf("n1"));

      start("n3");
      var percent = progressOf(nodes.get("n3"));
      writeUntil(percent, 30);
      assertThat(await(RaftStore.get(nodes.get("n3")).placement().status()).moves())
          .filteredOn(move -> move.group().equals("events-0"))
          .allMatch(move -> move.progress() > 0, "shows the progress of the copy");
      PersistenceSystems.stop(nodes.get("n1"));
      start("n1");
      writeUntil(percent, 100);
      awaitReplicated();

      transferLeadership(Node.get(nodes.get("n3")).groups().get(0).admin(), peerOf("n3"));
      for (var id : List.copyOf(acknowledged.keySet())) {
        append(id, 3);
      }
    } finally {
      systems.close();
    }

    try (var files = RocksEngine.openReadOnly(directory.resolve("n3/" + StorageEngine.DIRECTORY))) {
      assertThat(StoredReplica.listAll(files).values())
          .extracting(StoredReplica::range)
          .as("a copy that begins again gets the next range")
          .containsExactly(2);
    }
  }

  private void start(String node) {
    nodes.put(node, systems.startNode(node, "store", SETTINGS));
  }

  /** Recovers an entity, which must have exactly the acknowledged events, and adds one. */
  private void append(String id, int randomBytes) throws Exception {
    var bytes = new byte[randomBytes];
    random.nextBytes(bytes);
    var text = Base64.getEncoder().encodeToString(bytes).toLowerCase(Locale.ROOT);
    assertThat(
            await(write(nodes.get("n2"), id, text))
                .equals(acknowledged.merge(id, text, String::concat)))
        .as("the state of " + id)
        .isTrue();
  }

  private void writeUntil(AtomicInteger percent, int reached) throws Exception {
    awaitUntil(
        () -> {
          append("Note|small" + random.nextInt(50), 30);
          return percent.get() >= reached;
        });
  }

  /** How much of its copy a node has received; 100 when it is installed. */
  private static AtomicInteger progressOf(ActorSystem<Void> node) {
    var percent = new AtomicInteger();
    var listener =
        Behaviors.<RaftEvent>receiveMessage(
            event -> {
              if (event instanceof RaftEvent.ReceivingSnapshot receiving
                  && receiving.group().equals("events-0")) {
                percent.accumulateAndGet(receiving.percent(), Math::max);
              } else if (event instanceof RaftEvent.SnapshotInstalled installed
                  && installed.group().equals("events-0")) {
                percent.set(100);
              }
              return Behaviors.same();
            });
    var actor = node.systemActorOf(listener, "progress", Props.empty());
    node.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.class, actor));
    return percent;
  }

  private void awaitReplicated() throws Exception {
    awaitValue(
        () -> await(RaftStore.get(nodes.get("n2")).status()).summary(),
        text -> text.contains("fully replicated"));
  }

  private PeerId peerOf(String node) throws Exception {
    var dataDirs = await(RaftStore.get(nodes.get("n2")).placement().status()).dataDirs();
    return PeerId.of(
        dataDirs.stream()
            .filter(it -> it.node().equals(node))
            .reduce((older, newer) -> newer)
            .orElseThrow()
            .peer());
  }
}
