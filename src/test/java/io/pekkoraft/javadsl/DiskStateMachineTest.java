package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.DiskCounters;
import io.pekkoraft.DiskCounters.Add;
import io.pekkoraft.DiskCounters.Fill;
import io.pekkoraft.DiskCounters.Sum;
import io.pekkoraft.DiskStore;
import io.pekkoraft.FileStore;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.testkit.StateMachineTestKit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the life of a {@code DiskStateMachine}'s stores on real files. */
@FullTier
class DiskStateMachineTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");

  @TempDir private Path directory;
  private ActorTestKit kit;
  private final List<FileStore> stores = new CopyOnWriteArrayList<>();
  private final AtomicBoolean failsNextSync = new AtomicBoolean();
  private volatile CompletableFuture<Void> mayWrite = CompletableFuture.completedFuture(null);
  private volatile CompletableFuture<Void> mayImport = CompletableFuture.completedFuture(null);

  private final class Machine extends DiskCounters {
    @Override
    protected DiskStore open(Path directory) throws IOException {
      var store =
          new FileStore(directory) {
            @Override
            public void sync() throws IOException {
              (directory.endsWith("importing") ? mayImport : mayWrite).join();
              if (failsNextSync.getAndSet(false)) {
                throw new IOException("broken disk");
              }
            }
          };
      stores.add(store);
      return store;
    }
  }

  @BeforeEach
  void start() {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(
                    Map.of(
                        "pekko-raft.data-dir",
                        directory.toString(),
                        "pekko-raft.snapshots.max-log-size",
                        "32 MiB"))
                .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
                .withFallback(ConfigFactory.load()));
  }

  @AfterEach
  void closesEachStoreOnce() {
    mayWrite.complete(null);
    mayImport.complete(null);
    kit.shutdownTestKit();
    assertThat(stores).allMatch(it -> it.closes.get() == 1 && it.openViews.get() == 0);
  }

  private RaftGroup spawn(String name, String... peers) {
    return RaftGroup.spawn(kit.system(), name, PeerId.setOf(peers), Machine::new);
  }

  private Path filesOf(String group, PeerId peer) {
    return directory.resolve("snapshots").resolve(group).resolve(peer.value());
  }

  private static void takeSnapshot(RaftGroup group, PeerId peer) throws Exception {
    // The peer refuses while it is taking a snapshot of its own accord.
    awaitUntil(() ->
        await(group.admin().takeSnapshot(peer, Duration.ofMinutes(1)).handle((_, e) -> e == null)));
  }

  private void fillAndStop(String name, long amount) throws Exception {
    var group = spawn(name, "p1");
    await(group.propose(new Add("a", amount)));
    takeSnapshot(group, P1);
    await(group.stop());
  }

  private void expectFailedStart(String message, Supplier<RaftGroup> spawn) throws Exception {
    var group =
        LoggingTestKit.custom(event ->
                (event.message() + event.getThrowable().map(Throwable::getMessage))
                    .contains(message))
            .withCheckExcess(false)
            .expect(kit.system(), spawn);
    await(group.stop());
  }

  @Test
  @DisplayName("a peer whose store is missing imports the leader's, and a deletion removes all")
  void installAndDelete() throws Exception {
    var group = spawn("sums", "p1", "p2", "p3");
    await(group.propose(new Fill("k", 100)));
    awaitUntil(() -> Files.exists(filesOf("sums", P2).resolve("state-1/batches")));
    await(group.admin().transferLeadership(P1));
    takeSnapshot(group, P2);
    await(group.admin().stopPeer(P2));
    DataDirectory.deleteTree(filesOf("sums", P2).resolve("state-1"));
    await(group.admin().startPeer(P2));
    var last = await(group.admin().status(P1)).orElseThrow().lastIndex();
    awaitUntil(() ->
        await(group.admin().status(P2)).filter(it -> it.lastApplied().isAtLeast(last)).isPresent());
    await(group.admin().transferLeadership(P2));
    assertThat(await(group.read(new Sum("")))).isEqualTo(100);
    assertThat(filesOf("sums", P2).resolve("state-2")).isDirectory();
    assertThat(filesOf("sums", P2).resolve("importing")).doesNotExist();

    await(group.delete());
    assertThat(filesOf("sums", P1)).doesNotExist();
    assertThat(filesOf("sums", P2)).doesNotExist();
    assertThat(stores).hasSize(5).allMatch(it -> it.closes.get() == 1);
  }

  @Test
  @DisplayName("a store that was imported for a former leader is closed and deleted")
  void abandonedImport() throws Exception {
    var group = spawn("sums", "p1", "p2");
    await(group.propose(new Add("a", 1)));
    awaitUntil(() -> Files.exists(filesOf("sums", P2).resolve("state-1/batches")));
    takeSnapshot(group, P2);
    await(group.admin().stopPeer(P2));
    DataDirectory.deleteTree(filesOf("sums", P2).resolve("state-1"));
    mayImport = new CompletableFuture<>();
    var _ = group.admin().startPeer(P2); // Completes only when the peer has caught up.
    awaitUntil(() -> Files.exists(filesOf("sums", P2).resolve("importing/batches")));
    var opened = stores.size();
    await(group.admin().stopPeer(P1));
    awaitUntil(() -> await(group.admin().status(P2)).orElseThrow().leader().isEmpty());
    mayImport.complete(null);

    awaitUntil(() -> stores.size() > opened && stores.get(opened).closes.get() == 1);
    awaitUntil(() -> !Files.exists(filesOf("sums", P2).resolve("state-2")));
  }

  @Test
  @DisplayName("after a failed sync, the peer reopens its store and applies nothing twice")
  void failedSync() throws Exception {
    fillAndStop("sums", 1);
    var group = spawn("sums", "p1");
    await(group.propose(new Add("a", 2)));
    failsNextSync.set(true);
    var _ = group.admin().takeSnapshot(P1, Duration.ofMinutes(1));
    awaitUntil(() -> stores.size() == 3);
    assertThat(await(group.read(new Sum("")))).isEqualTo(3);
  }

  @Test
  @DisplayName("a sole voter repairs a corrupt snapshot from its store, or says what to do")
  void corruptSnapshot() throws Exception {
    fillAndStop("sums", 1);
    corruptSnapshots();
    var group = spawn("sums", "p1");
    assertThat(await(group.read(new Sum("")))).isEqualTo(1);
    await(group.stop());

    corruptSnapshots();
    DataDirectory.deleteTree(filesOf("sums", P1).resolve("state-1"));
    expectFailedStart(
        "no other peer can repair or replace it. Restore a backup", () -> spawn("sums", "p1"));
  }

  private void corruptSnapshots() throws IOException {
    try (var files = Files.list(filesOf("sums", P1))) {
      for (var file : files.filter(it -> it.toString().endsWith(".snapshot")).toList()) {
        Files.write(file, new byte[(int) Files.size(file)]);
      }
    }
  }

  @Test
  @DisplayName("another group's store is refused, and is left unchanged")
  void foreignStore() throws Exception {
    fillAndStop("one", 1);
    fillAndStop("two", 2);
    var foreign = filesOf("one", P1).resolve("state-1/batches");
    Files.delete(foreign);
    Files.copy(filesOf("two", P1).resolve("state-1/batches"), foreign);
    expectFailedStart("belongs to the group with the id", () -> spawn("one", "p1"));
    assertThat(foreign).hasSameBinaryContentAs(filesOf("two", P1).resolve("state-1/batches"));
  }

  @Test
  @DisplayName("a group with a state in memory refuses a DiskStateMachine, and keeps its data")
  void switchFromMemory() throws Exception {
    Supplier<RaftGroup> inMemory =
        () -> RaftGroup.spawn(kit.system(), "sums", PeerId.setOf("p1"), SumMachine::new);
    var group = inMemory.get();
    await(group.propose(new SumMachine.Add(1)));
    takeSnapshot(group, P1);
    await(group.stop());
    expectFailedStart("can't switch to a DiskStateMachine", () -> spawn("sums", "p1"));
    assertThat(await(inMemory.get().propose(new SumMachine.Add(2)))).isEqualTo(3);
  }

  @Test
  @DisplayName("while the store is stalled, the peer stops applying instead of filling its heap")
  void stalledStore() throws Exception {
    fillAndStop("sums", 1);
    var group = spawn("sums", "p1");
    await(group.read(new Sum("")));
    mayWrite = new CompletableFuture<>();
    // This is more than three times the 2 MiB at which the peer flushes.
    await(group.propose(new Fill("k", 50_000)));
    var held = group.propose(new Add("a", 1));
    awaitUntil(() -> {
      var status = await(group.admin().status(P1)).orElseThrow();
      return status.commitIndex().isAfter(status.lastApplied());
    });
    for (var i = 0; i < 20; i++) {
      await(group.admin().status(P1));
      assertThat(held).isNotDone();
    }
    mayWrite.complete(null);
    assertThat(await(held)).isEqualTo(1);
  }

  @Test
  @DisplayName("the test kit runs the handlers without a store")
  void testKit() {
    var machine = StateMachineTestKit.create(kit.system(), new Machine());
    machine.run(new Add("a", 1));
    machine.restart();
    assertThat(machine.run(new Add("a", 2)).result()).isEqualTo(1);
    assertThat(stores).isEmpty();
  }
}
