package io.pekkoraft.guide;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.DiskCounters;
import io.pekkoraft.FullTier;
import io.pekkoraft.OnePortNodes;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.guide.Catalog.FirstValues;
import io.pekkoraft.guide.Catalog.Put;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import metadata.Metadata;
import metadata.Protocol;
import metadata.Protocol.Transaction;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the guide's state machine on RocksDB, with real nodes and the operator's tools. */
@FullTier
class CatalogTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final FirstValues ALL = new FirstValues("", 100);
  private static final PeerId A = PeerId.of("a");
  private static final PeerId C = PeerId.of("c");

  @TempDir private Path directory;
  private ActorTestKit kit;

  @AfterEach
  void stop() {
    if (kit != null) {
      kit.shutdownTestKit();
    }
  }

  private void start(String data, String configuration) {
    stop();
    kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", "" + directory.resolve(data)))
                .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
                .withFallback(ConfigFactory.load(configuration)));
  }

  private RaftGroup startAlone(String data) {
    start(data, "no-orderly-stop.conf");
    return RaftGroup.spawn(kit.system(), "catalog", PeerId.setOf("a"), Catalog::new);
  }

  private static void put(RaftGroup group, String value) throws Exception {
    assertThat(await(group.propose(new Put(value, value)))).as("%s is new", value).isTrue();
  }

  private static void takeSnapshot(RaftGroup group, PeerId peer) throws Exception {
    // The peer refuses while it is taking a snapshot of its own accord.
    awaitValue(
        () ->
            await(
                group.admin().takeSnapshot(peer, TIMEOUT).handle((_, failure) -> failure == null)),
        isTaken -> isTaken);
  }

  private static RaftGroup spawn(OnePortNodes nodes, PeerId id, Map<PeerId, Address> addresses) {
    var system = nodes.start(id.value(), addresses.get(id), "");
    return RaftGroup.spawn(
        system, "catalog", id, addresses, Catalog::new, RaftSettings.create(system));
  }

  @Test
  @DisplayName("the state survives a restart of all nodes, a lost disk, and a restore")
  void plainGroup() throws Exception {
    var addresses = OnePortNodes.freeAddresses("a", "b", "c");
    var groups = new TreeMap<PeerId, RaftGroup>();
    var backup = directory.resolve("backup");
    try (var nodes = new OnePortNodes(directory, "pekko-raft.snapshots.keep-size = 0")) {
      addresses.keySet().forEach(id -> groups.put(id, spawn(nodes, id, addresses)));
      put(groups.get(A), "1");
      put(groups.get(A), "2");
    }
    try (var nodes = new OnePortNodes(directory, "pekko-raft.snapshots.keep-size = 0")) {
      addresses.keySet().forEach(id -> groups.put(id, spawn(nodes, id, addresses)));
      var group = groups.get(A);
      assertThat(await(group.read(ALL))).containsExactly("1", "2");
      assertThat(directory.resolve("a/snapshots/catalog/a/exports")).doesNotExist();

      nodes.stop("c");
      DataDirectory.deleteTree(directory.resolve("c"));
      assertThat(await(group.read(ALL))).hasSize(2);
      put(group, "3");
      await(group.admin().changeMembership(removal(group)));
      var system = nodes.start("c", addresses.get(C), "");
      var replaced =
          RaftGroup.join(
              system, "catalog", C, addresses, Catalog::new, RaftSettings.create(system));
      await(group.admin().changeMembership(await(group.admin().members()).change().add(C)));
      await(group.admin().transferLeadership(C));
      assertThat(await(replaced.read(ALL, ReadConsistency.follower())))
          .containsExactly("1", "2", "3");

      put(replaced, "4");
      await(Backups.of(nodes.system("a")).create(backup));
    }
    Backups.restore(
        backup, RestoreTarget.of(List.of(directory.resolve("restored"))).withPeers(List.of(A)));
    put(startAlone("restored"), "5");
    assertThat(await(startAlone("restored").read(ALL))).containsExactly("1", "2", "3", "4", "5");
  }

  private static MembershipChange removal(RaftGroup group) throws Exception {
    return await(group.admin().members()).change().remove(C);
  }

  @Test
  @DisplayName("a backup of a machine group has the whole state")
  void machineGroup() throws Exception {
    start("former", "pekko-raft-persistence");
    var group = ClusterRaft.get(kit.system()).init("catalog", Catalog::new);
    put(group, "1");
    put(group, "2");
    await(RaftStore.get(kit.system()).backups().create(directory.resolve("backup")));
    Backups.restore(
        directory.resolve("backup"), RestoreTarget.of(List.of(directory.resolve("restored"))));
    start("restored", "pekko-raft-persistence");
    assertThat(await(ClusterRaft.get(kit.system()).init("catalog", Catalog::new).read(ALL)))
        .containsExactly("1", "2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("a backup holds no published value about data that has been deleted")
  void deletedData(boolean isMachineGroup) throws Exception {
    var secret = "a deleted secret";
    start("former", "pekko-raft-persistence");
    var group = startMetadata(isMachineGroup);
    var client = RaftClient.start(group);
    for (var key : List.of("more than", "one chunk", "kept")) {
      await(client.propose(Transaction.put(key, new byte[100_000])));
    }
    await(client.propose(Transaction.put(secret, secret.getBytes(UTF_8))));
    await(client.propose(Transaction.delete(secret)));
    var backup = directory.resolve("backup");
    await(RaftStore.get(kit.system()).backups().create(backup));
    try (var files = Files.walk(backup)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        assertThat(Files.readString(file, ISO_8859_1).contains(secret)).as("%s", file).isFalse();
      }
    }

    Backups.restore(backup, RestoreTarget.of(List.of(directory.resolve("restored"))));
    start("restored", "pekko-raft-persistence");
    var kept = await(startMetadata(isMachineGroup).read(new Protocol.Get("kept")));
    assertThat(kept.orElseThrow().value()).hasSize(100_000);
  }

  private RaftGroup startMetadata(boolean isMachineGroup) {
    return isMachineGroup
        ? ClusterRaft.get(kit.system()).init("metadata", Metadata::new)
        : RaftGroup.spawn(kit.system(), "metadata", PeerId.setOf("a"), Metadata::new);
  }

  @Test
  @DisplayName("a timer that is pending in a backup fires in the restored group")
  void restoredTimer() throws Exception {
    start("former", "no-orderly-stop.conf");
    await(spawnCounters().propose(new DiskCounters.AddTwice("a", 1, 1500)));
    await(Backups.of(kit.system()).create(directory.resolve("backup")));
    Backups.restore(
        directory.resolve("backup"), RestoreTarget.of(List.of(directory.resolve("restored"))));
    start("restored", "no-orderly-stop.conf");
    var group = spawnCounters();
    awaitValue(() -> await(group.read(new DiskCounters.Sum(""))), sum -> sum == 2);
  }

  private RaftGroup spawnCounters() {
    return RaftGroup.spawn(kit.system(), "counters", PeerId.setOf("a"), DiskCounters::new);
  }

  @Test
  @DisplayName("a salvage and a new group keep the state, and verify reports a missing store")
  void tools() throws Exception {
    var group = startAlone("data");
    put(group, "1");
    takeSnapshot(group, A);
    put(group, "2");
    stop();
    var data = directory.resolve("data").toString();
    assertThat(Shell.run("journal", "verify", data).exits(8).out())
        .contains("NOT CHECKED: ", "state-1")
        .doesNotContain("is intact.");
    assertThat(Shell.run("journal", "verify", "--json", data).exits(8).out())
        .contains("unchecked", "\"intact\" : false");
    var mark = Files.createDirectory(directory.resolve("data/snapshots/catalog/a/state-1.suspect"));
    assertThat(Shell.run("journal", "verify", data).exits(5).out()).contains("The scrub has found");
    Files.delete(mark);
    Shell.run("recover", "--data", data, "--yes", "--salvage-to=" + directory.resolve("salvaged"))
        .exits(0);
    Shell.run("recover", "--data", data, "--yes", "--new-group").exits(0);
    for (var recovered : List.of("salvaged", "data")) {
      put(startAlone(recovered), "3");
      assertThat(await(startAlone(recovered).read(ALL))).containsExactly("1", "2", "3");
    }
    stop();
    DataDirectory.deleteTree(directory.resolve("data/snapshots/catalog/a/state-1"));
    assertThat(Shell.run("journal", "verify", data).out()).contains("state-1", "is missing");
  }
}
