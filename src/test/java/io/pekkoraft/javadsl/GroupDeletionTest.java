package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.CutJournal;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class GroupDeletionTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");
  private static final Set<PeerId> PEERS = Set.of(P1, P2, P3);
  private static final int SEGMENT_BYTES = 64 * 1024;

  @TempDir Path directory;
  private ActorTestKit kit;

  private void start(Config settings) {
    stop();
    var own =
        Map.of(
            "pekko-raft.data-dir",
            directory.toString(),
            "pekko-raft.limits-for-tests.wal.segment-size",
            SEGMENT_BYTES);
    kit =
        ActorTestKit.create(
            settings
                .withFallback(ConfigFactory.parseMap(own))
                .withFallback(ConfigFactory.load("long-timeouts.conf")));
  }

  private void start() {
    start(ConfigFactory.empty());
  }

  private void startWithAnotherJournal() {
    var journal =
        Map.of(
            "pekko-raft.wal.journal-plugin-id",
            PersistenceTestKitPlugin.PluginId(),
            PersistenceTestKitPlugin.PluginId() + ".replay-filter.mode",
            "fail");
    start(ConfigFactory.parseMap(journal).withFallback(PersistenceTestKitPlugin.config()));
  }

  @AfterEach
  void stop() {
    if (kit != null) {
      kit.shutdownTestKit();
      kit = null;
    }
  }

  private RaftGroup spawn(String name, Set<PeerId> peers) {
    return RaftGroup.spawn(kit.system(), name, peers, SumMachine::new);
  }

  private static void addOnes(RaftGroup group, int count) throws Exception {
    await(group.propose(new Add(1)));
    for (var added : IntStream.range(1, count).mapToObj(i -> group.propose(new Add(1))).toList()) {
      await(added);
    }
  }

  private long bytesOnDisk() throws IOException {
    try (var paths = Files.walk(directory)) {
      return paths.filter(Files::isRegularFile).mapToLong(path -> path.toFile().length()).sum();
    }
  }

  @Test
  @DisplayName("deleted groups return their space and begin empty; another group keeps its data")
  void returnsSpace() throws Exception {
    start();
    var kept = spawn("g", Set.of(P1));
    var deleted = new ArrayList<RaftGroup>();
    IntStream.range(0, 5).forEach(number -> deleted.add(spawn("g" + number, Set.of(P1))));
    for (var group : deleted) {
      addOnes(group, 1500);
      await(group.admin().takeSnapshot(P1, TIMEOUT));
      addOnes(group, 500);
      await(kept.propose(new Add(1)));
    }
    assertThat(bytesOnDisk()).isGreaterThan(6 * SEGMENT_BYTES);

    for (var group : deleted) {
      await(group.delete());
    }

    assertThat(bytesOnDisk()).isLessThan(2 * SEGMENT_BYTES);
    assertThat(directory.resolve("snapshots").toFile().list())
        .filteredOn(name -> !name.endsWith("@deleted"))
        .isSubsetOf("g");
    assertThat(await(spawn("g0", Set.of(P1)).propose(new Add(7)))).isEqualTo(7);

    start();
    assertThat(await(spawn("g", Set.of(P1)).read(new Get()))).isEqualTo(5);
    assertThat(await(spawn("g0", Set.of(P1)).read(new Get()))).isEqualTo(7);
    assertThat(await(spawn("g1", PEERS).read(new Get()))).isZero();
  }

  @Test
  @DisplayName(
      "a stopped group is deleted by its name, with the peers that the caller does not name")
  void stoppedGroup() throws Exception {
    start();
    addOnes(spawn("g", PEERS), 3);
    start();

    await(RaftGroup.of(kit.system(), "g", Set.of(P1)).delete());

    assertThat(WalExtension.stored(kit.system())).isEmpty();
    assertThat(await(spawn("g", PEERS).read(new Get()))).isZero();
  }

  @Test
  @DisplayName("with another journal plugin, unnamed peers without snapshots are deleted too")
  void unnamedPeersInAnotherJournal() throws Exception {
    startWithAnotherJournal();
    var group = spawn("g", PEERS);
    addOnes(group, 3);
    await(group.stop());

    var journal = PersistenceTestKit.create(kit.system());
    var named = RaftGroup.of(kit.system(), "g", Set.of(P1));
    journal.failNextDelete("raft|g/p2");

    assertThatThrownBy(() -> await(named.delete())).hasMessageContaining("call delete again");
    await(named.delete());

    assertThat(PEERS)
        .allSatisfy(peer -> assertThat(journal.persistedInStorage("raft|g/" + peer)).isEmpty());
  }

  @Test
  @DisplayName(
      "a group that replaces a deleted one has higher terms and indexes, after restarts too")
  void risingTokens() throws Exception {
    var highest = 0L;
    for (var generation = 0; generation < 3; generation++) {
      start();
      var group = spawn("g", PEERS);
      addOnes(group, 3);
      var status = await(group.admin().status(P2)).orElseThrow();
      var index = await(group.readWithIndex(new Get())).index().value();

      assertThat(status.term().value()).isGreaterThanOrEqualTo(highest);
      assertThat(index).isGreaterThan(highest);
      assertThat(index < 100).as("only the first group begins at 1").isEqualTo(generation == 0);

      start();
      var restarted = spawn("g", PEERS);
      assertThat(await(restarted.read(new Get()))).isEqualTo(3);
      await(restarted.delete());
      highest = index;
    }
  }

  @Test
  @DisplayName("nothing is deleted under running peers of another RaftGroup, or in the event store")
  void refusals() throws Exception {
    start();
    var group = spawn("g", Set.of(P1));
    addOnes(group, 3);

    assertThatThrownBy(() -> await(RaftGroup.of(kit.system(), "g", Set.of(P2)).delete()))
        .hasMessageContaining("Nothing was deleted");
    assertThatThrownBy(() -> RaftGroup.of(kit.system(), "events-0", PEERS).delete())
        .hasMessageContaining("reserved");
    assertThatThrownBy(() -> RaftGroup.of(kit.system(), "..", PEERS).delete())
        .isInstanceOf(IllegalArgumentException.class);

    await(group.admin().restartPeer(P1));
    assertThat(await(group.read(new Get()))).isEqualTo(3);
  }

  @Test
  @DisplayName("the peers that an interrupted deletion has left do not start, until it is repeated")
  void interrupted() throws Exception {
    startWithAnotherJournal();
    var group = spawn("g", PEERS);
    addOnes(group, 3);
    await(group.stop());
    PersistenceTestKit.create(kit.system()).failNextDelete();

    assertThatThrownBy(() -> await(group.delete())).hasMessageContaining("call delete again");

    assertThatThrownBy(() -> spawn("g", PEERS)).hasMessageContaining("has not finished");
    var peer = kit.spawn(Raft.create("g", P1, PEERS, SumMachine::new));
    kit.createTestProbe().expectTerminated(peer, TIMEOUT);

    await(group.delete());
    assertThat(await(spawn("g", PEERS).read(new Get()))).isZero();
  }

  @Test
  @DisplayName("a deleted group does not hide that the journal has lost all of its successor")
  void lostSuccessor() throws Exception {
    start();
    var first = spawn("g", Set.of(P1));
    addOnes(first, 3);
    await(first.delete());
    addOnes(spawn("other", Set.of(P1)), 1);
    addOnes(spawn("g", Set.of(P1)), 3);
    stop();
    CutJournal.at("raft|other/p1", directory);

    start();

    assertThatThrownBy(() -> spawn("g", Set.of(P1))).hasMessageContaining("is not bootstrapped");
  }

  @Test
  @DisplayName("a node that has missed the deletion neither serves nor blocks the next group")
  void absentNode() throws Exception {
    var settings =
        """
        include "long-timeouts"
        pekko-raft.data-dir = "%s"
        """
            .formatted(directory);
    try (var nodes = new ConnectedNodes(settings, "p1", "p2", "p3")) {
      var old = List.of(spawn(nodes, P1), spawn(nodes, P2), spawn(nodes, P3));
      addOnes(old.get(0), 3);
      awaitValue(() -> await(old.get(2).read(new Get())), sum -> sum == 3);
      await(old.get(2).stop());
      await(old.get(0).delete());
      await(old.get(1).delete());
      var first = spawn(nodes, P1);
      spawn(nodes, P2);

      var returned = spawn(nodes, P3);

      awaitValue(
          () -> await(first.admin().status(P1)).flatMap(it -> it.groupProblem()).orElse(""),
          problem -> problem.contains("waits for [p3], whose nodes still run the group"));
      var impatient =
          RaftGroup.of(
              nodes.system("p1"), "g", PEERS, settingsOf(nodes, P1, "client.timeout = 2s"));
      assertThatThrownBy(
              () -> await(impatient.read(new Get(), ReadConsistency.atLeast(LogIndex.ZERO))))
          .hasCauseInstanceOf(RaftException.NotLeader.class);

      await(returned.delete());
      var third = spawn(nodes, P3);

      assertThat(await(first.propose(new Add(7)))).isEqualTo(7);
      assertThat(await(third.read(new Get()))).isEqualTo(7);
      assertThat(await(third.readWithIndex(new Get())).index().value()).isGreaterThan(1_000_000);
    }
  }

  @Test
  @DisplayName("indexes keep rising if the first founder has a new disk after the deletion")
  void firstFounderWithNewDisk() throws Exception {
    var settings =
        """
        include "long-timeouts"
        pekko-raft.data-dir = "%s"
        """
            .formatted(directory);
    try (var nodes = new ConnectedNodes(settings, "p1", "p2", "p3")) {
      var old = List.of(spawn(nodes, P1), spawn(nodes, P2), spawn(nodes, P3));
      addOnes(old.get(0), 10);
      var highest = await(old.get(0).readWithIndex(new Get())).index().value();
      for (var group : old) {
        await(group.delete());
      }
      Files.delete(directory.resolve("p1").resolve("g@deleted"));

      var next = List.of(spawn(nodes, P1), spawn(nodes, P2), spawn(nodes, P3));

      assertThat(await(next.get(0).readWithIndex(new Get())).index().value())
          .isGreaterThan(highest);
    }
  }

  private RaftGroup spawn(ConnectedNodes nodes, PeerId id) {
    return RaftGroup.spawn(
        nodes.system(id.value()),
        "g",
        id,
        nodes.addresses(),
        SumMachine::new,
        settingsOf(nodes, id, ""));
  }

  /** Each node has a directory of its own for snapshots. */
  private RaftSettings settingsOf(ConnectedNodes nodes, PeerId id, String settings) {
    var own = "snapshots.dir = \"%s\"\n%s".formatted(directory.resolve(id.value()), settings);
    return RaftSettings.create(nodes.system(id.value()), ConfigFactory.parseString(own));
  }
}
