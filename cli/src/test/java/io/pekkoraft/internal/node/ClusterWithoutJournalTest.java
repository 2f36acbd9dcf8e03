package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Account;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.IsolatedClassPath;
import io.pekkoraft.LocalCluster;
import io.pekkoraft.ModuleClassPath;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.internal.core.common.settings.ShutdownPhases;
import io.pekkoraft.internal.node.operator.PlacementAdmin;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.lock.Locks;
import io.pekkoraft.lock.RaftLease;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.coordination.lease.javadsl.LeaseProvider;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a cluster without the replicated journal, on real nodes that use the include {@code
 * pekko-raft-cluster}. Such a cluster hosts machine groups (Raft groups that run an application's
 * state machine), but no event store.
 */
@FullTier
class ClusterWithoutJournalTest {
  private static final String WITHOUT_JOURNAL = "pekko-raft-cluster";
  private static final String WITH_JOURNAL = "pekko-raft";
  private static final List<String> THREE = List.of("n1", "n2", "n3");

  @TempDir private Path directory;
  private ClusterNodes nodes;

  @BeforeEach
  void createNodes() {
    nodes = new ClusterNodes(directory, "");
    nodes.include(WITHOUT_JOURNAL);
  }

  @AfterEach
  void stopNodes() {
    nodes.close();
  }

  private RaftGroup init(String node) {
    return ClusterRaft.get(nodes.system(node)).init("sum", SumMachine::new);
  }

  private ClusterStatus status(String node) throws Exception {
    return await(ClusterMonitor.get(nodes.system(node)).freshStatus());
  }

  private List<Problem> readiness(String node) throws Exception {
    return await(Health.get(nodes.system(node)).ready()).problems();
  }

  /** Starts nodes with the machine, and returns the group of the first when all are ready. */
  private RaftGroup start(List<String> names) throws Exception {
    names.forEach(nodes::start);
    var group = names.stream().map(this::init).toList().get(0);
    awaitValue(
        () -> group.read(new Get()).handle((sum, failure) -> failure).toCompletableFuture().join(),
        Objects::isNull);
    for (var name : names) {
      awaitValue(() -> readiness(name), List::isEmpty);
    }
    return group;
  }

  private RaftGroup startAlone(String name) throws Exception {
    nodes.configure("pekko-raft { placement.replicas = 1, event-store.groups = 1 }");
    return start(List.of(name));
  }

  private String endpointOf(String node) throws Exception {
    var port = FreePorts.next();
    await(RaftManagement.bind(nodes.system(node), "127.0.0.1", port));
    return "http://127.0.0.1:" + port;
  }

  private static Shell.Outcome ctl(String endpoint, String command) {
    return Shell.run(
        Stream.concat(Stream.of("ctl", "-e", endpoint), Stream.of(command.split(" ")))
            .toArray(String[]::new));
  }

  private String path(String name) {
    return directory.resolve(name).toString();
  }

  private Map<Path, String> contentOf(String node) throws Exception {
    var content = new TreeMap<Path, String>();
    try (var files = Files.walk(directory.resolve(node))) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        content.put(file, Files.size(file) + ":" + Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return content;
  }

  @Test
  @DisplayName(
      "the cluster downs a killed node, replaces its lost disk, and is restored from a backup")
  void life() throws Exception {
    var sum = start(THREE);
    assertThat(await(sum.propose(new Add(1)))).isEqualTo(1);
    awaitValue(() -> status("n1").problems(), List::isEmpty);
    assertThat(status("n1").groups())
        .extracting(ClusterStatus.Group::name)
        .containsExactlyInAnyOrder("raft-placement", "sum");
    assertThat(directory.resolve("n1/state")).doesNotExist();

    nodes.kill("n3");
    awaitValue(() -> Cluster.get(nodes.system("n1")).state().members().size(), size -> size == 2);
    nodes.start("n3", directory.resolve("new disk"));
    init("n3");
    awaitValue(
        () -> await(sum.admin().members()).configuration().voters(),
        PeerId.setOf("s1", "s2", "s4")::equals);
    awaitValue(() -> readiness("n3"), List::isEmpty);
    assertThat(await(sum.propose(new Add(2)))).isEqualTo(3);

    ctl(endpointOf("n3"), "backup " + path("backup")).exits(0);
    awaitValue(() -> Backups.of(nodes.system("n1")).last(), it -> it.isPresent());
    for (var name : THREE) {
      nodes.kill(name);
    }
    assertThat(Shell.run("backup", "verify", path("backup")).exits(0).out())
        .contains("machine group sum");
    assertThat(
            Shell.run("backup", "restore", path("backup"), path("r1"), path("r2"), path("r3"))
                .exits(0)
                .out())
        .contains("The cluster has no journal");
    assertThat(await(start(List.of("r1", "r2", "r3")).read(new Get()))).isEqualTo(3);
  }

  @Test
  @DisplayName("a node is drained to a new one, and the cluster restarts from its disks")
  void drainAndRestart() throws Exception {
    await(start(THREE).propose(new Add(4)));
    nodes.start("n4");
    init("n4");
    var endpoint = endpointOf("n1");
    awaitValue(() -> readiness("n4"), List::isEmpty);

    assertThat(ctl(endpoint, "drain n3").exits(0).out()).contains("can be stopped");
    nodes.stop("n3");
    var remaining = List.of("n1", "n2", "n4");
    for (var name : remaining) {
      nodes.kill(name);
    }

    Shell.run("journal", "verify", path("n4")).exits(0);
    assertThat(await(start(remaining).read(new Get()))).isEqualTo(4);
  }

  @ParameterizedTest
  @CsvSource({"cluster", "local"})
  @DisplayName(
      "a test runs machine groups beside Pekko's persistence test kit, with either provider")
  void inTests(String provider) throws Exception {
    var own =
        "include \"pekko-raft-cluster\"\ninclude \"pekko-raft-test\"\npekko.actor.provider = "
            + provider;
    var config = PersistenceTestKitPlugin.config().withFallback(ConfigFactory.parseString(own));
    var system = ActorSystem.create(Behaviors.empty(), "app", ConfigFactory.load(config));
    try {
      assertThat(await(ClusterRaft.get(system).init("sum", SumMachine::new).propose(new Add(1))))
          .isEqualTo(1);
    } finally {
      system.terminate();
      await(system.getWhenTerminated());
    }
  }

  @Test
  @DisplayName("a node without a quorum is not ready, and an operator recovers its groups")
  void lostQuorum() throws Exception {
    nodes.configure(ClusterNodes.LONG_LEASE);
    var sum = start(THREE);
    await(sum.propose(new Add(7)));
    var index = await(sum.admin().leader()).orElseThrow().commitIndex();
    awaitValue(
        () -> await(sum.admin().status(PeerId.of("s1"))),
        own -> own.filter(it -> it.lastApplied().isAtLeast(index)).isPresent());

    nodes.kill("n2");
    nodes.kill("n3");
    awaitValue(
        () -> readiness("n1").toString(),
        it -> it.contains("can't reach a quorum of the placement group"));

    var admin = PlacementAdmin.of(nodes.system("n1"));
    var lost = Set.of("n2", "n3");
    awaitValue(
        () ->
            await(
                admin
                    .planRecovery(lost)
                    .thenCompose(plan -> admin.recover(lost, plan.id()))
                    .handle((done, failure) -> failure)),
        Objects::isNull);
    awaitValue(() -> await(sum.read(new Get()).exceptionally(failure -> -1L)), it -> it == 7);
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  @DisplayName("ctl and the console work, and each request for the journal says that there is none")
  void operations(boolean hasJournalModule) throws Exception {
    if (!hasJournalModule) {
      nodes.configure(NodePlugin.SETTING + " = null");
    }
    startAlone("n1");
    var endpoint = endpointOf("n1");

    for (var command : List.of("status", "groups", "explain", "placement", "upgrade", "snapshot")) {
      assertThat(ctl(endpoint, command).exits(0).out())
          .as(command)
          .doesNotContain("events-", "Archive");
    }
    for (var command :
        List.of(
            "entities",
            "namespaces",
            "events Cart|1",
            "projections",
            "rows stock",
            "export",
            "erase --yes",
            "erase Cart|1 --yes",
            "delete-entity Cart|1 --yes",
            "release-outvoted n1 --yes",
            "archive",
            "request-base")) {
      assertThat(ctl(endpoint, command).err()).as(command).contains("This cluster has no journal");
    }
    var http = new HttpTestClient(URI.create(endpoint).getPort());
    assertThat(http.get("/raft/cluster").is(200).json().get("eventStore").booleanValue()).isFalse();
    http.get("/health/ready").is(200);
    assertThat(NodePlugin.of(nodes.system("n1")).routes().isEmpty()).isEqualTo(!hasJournalModule);

    var store = RaftStore.get(nodes.system("n1"));
    List.<Runnable>of(
            store::ready, store::groups, store::erase, store::storedEntities, store::projections)
        .forEach(call ->
            assertThatThrownBy(call::run).hasMessageContaining("This cluster has no journal"));
  }

  @Test
  @DisplayName("sharded entities use another journal beside the machine groups")
  void otherJournal() throws Exception {
    nodes.configure(
        """
        pekko.persistence.journal.plugin = pekko.persistence.journal.inmem
        pekko.persistence.snapshot-store.plugin = pekko.persistence.snapshot-store.local
        pekko.persistence.snapshot-store.local.dir = "%s"
        """
            .formatted(path("snapshots")));
    var sum = startAlone("n1");

    Account.init(nodes.system("n1"));

    assertThat(nodes.deposit("n1", "a").amount()).isEqualTo(1);
    assertThat(await(sum.propose(new Add(1)))).isEqualTo(1);
  }

  @Test
  @DisplayName(
      "a cluster gets the journal through a restore, but not through a change of the include")
  void adoptingTheJournal() throws Exception {
    await(startAlone("n1").propose(new Add(5)));
    await(Backups.of(nodes.system("n1")).create(directory.resolve("backup")));
    nodes.stop("n1");
    var before = contentOf("n1");

    nodes.include(WITH_JOURNAL);
    assertThatThrownBy(() -> nodes.start("n1"))
        .hasMessageContainingAll("bootstrapped without the journal", "backup restore --groups 1");
    assertThat(contentOf("n1")).isEqualTo(before);

    Shell.run("backup", "restore", "--groups", "1", path("backup"), path("r1")).exits(0);
    assertThat(await(startAlone("r1").read(new Get()))).isEqualTo(5);
    await(nodes.init("r1"));
    assertThat(nodes.deposit("r1", "a").amount()).isEqualTo(1);
  }

  @Test
  @DisplayName("a migration into a restored cluster adds the entities, and keeps the machines")
  void migratingEntities() throws Exception {
    nodes.include(WITH_JOURNAL);
    startAlone("former");
    await(nodes.init("former"));
    nodes.deposit("former", "a");
    ctl(endpointOf("former"), "export " + path("entities.jsonl")).exits(0);
    nodes.stop("former");
    nodes.include(WITHOUT_JOURNAL);
    await(startAlone("n1").propose(new Add(5)));
    await(Backups.of(nodes.system("n1")).create(directory.resolve("backup")));
    nodes.stop("n1");
    Shell.run("backup", "restore", "--groups", "1", path("backup"), path("r1")).exits(0);
    var settings =
        """
        include "pekko-raft"
        pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %1$s }
        pekko.cluster.seed-nodes = ["pekko://shop@127.0.0.1:%1$s"]
        pekko-raft.placement { replicas = 1, allow-ephemeral-storage = on }
        """;
    Files.writeString(directory.resolve("migration.conf"), settings.formatted(FreePorts.next()));

    Shell.run(
            "migrate",
            "from-export",
            path("entities.jsonl"),
            "--config=" + path("migration.conf"),
            "--data=" + path("r1"))
        .exits(0);

    nodes.include(WITH_JOURNAL);
    assertThat(await(startAlone("r1").read(new Get()))).isEqualTo(5);
    await(nodes.init("r1"));
    assertThat(nodes.deposit("r1", "a").amount()).isEqualTo(2);
  }

  @Test
  @DisplayName("neither a change of the include nor a restore takes the journal from a cluster")
  void droppingTheJournal() throws Exception {
    nodes.include(WITH_JOURNAL);
    startAlone("n1");
    await(nodes.init("n1"));
    nodes.deposit("n1", "a");
    var backup = directory.resolve("backup");
    await(Backups.of(nodes.system("n1")).create(backup));
    nodes.stop("n1");
    var before = contentOf("n1");

    nodes.include(WITHOUT_JOURNAL);
    assertThatThrownBy(() -> nodes.start("n1"))
        .hasMessageContaining("bootstrapped with the journal");
    assertThat(contentOf("n1")).isEqualTo(before);

    var target = RestoreTarget.of(List.of(directory.resolve("r1")));
    assertThatThrownBy(() -> Backups.restore(backup, target.withGroups(0)))
        .hasMessageContaining("would lose its data");
    assertThat(directory.resolve("r1")).doesNotExist();
    Backups.restore(backup, target);
    assertThatThrownBy(() -> nodes.start("r1"))
        .hasMessageContaining("bootstrapped with the journal");

    nodes.include(WITH_JOURNAL);
    startAlone("n1");
    await(nodes.init("n1"));
    assertThat(nodes.deposit("n1", "a").amount()).isEqualTo(2);
  }

  @Test
  @DisplayName("a node without the journal module rejects the journal's data, and changes no file")
  void withoutJournalModule() throws Exception {
    nodes.include(WITH_JOURNAL);
    startAlone("n1");
    await(nodes.init("n1"));
    nodes.deposit("n1", "a");
    nodes.stop("n1");
    var before = contentOf("n1");

    assertThat(ModuleClassPath.CLUSTER.run(Restart.class, directory))
        .contains("bootstrapped with the journal");

    assertThat(contentOf("n1")).isEqualTo(before);
  }

  /** Starts n1 on its data directory, and returns the reason why that failed. */
  public record Restart(Path directory) implements Callable<String> {
    @Override
    public String call() throws Exception {
      try (var cluster = new LocalCluster(directory, "pekko-raft.placement.replicas = 1")) {
        cluster.start("n1");
        return "started";
      } catch (RuntimeException e) {
        return e.toString();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "pekko-raft-cluster, pekko-raft, bootstrapped without the journal",
    "pekko-raft, pekko-raft-cluster, bootstrapped with the journal"
  })
  @DisplayName("a new node with the other include shuts down before it gets a replica")
  void disagreeingNode(String ofCluster, String ofNewNode, String reason) throws Exception {
    nodes.include(ofCluster);
    nodes.configure(ClusterNodes.LONG_LEASE);
    var sum = startAlone("n1");

    nodes.include(ofNewNode);
    var refused = Node.get(nodes.start("n2")).placement().refused();

    assertThat(await(refused)).hasMessageContaining(reason);
    nodes.awaitShutdown("n2");
    assertThat(directory.resolve("n2/placement/placement")).doesNotExist();
    assertThat(await(sum.propose(new Add(1)))).isEqualTo(1);
  }

  @Test
  @DisplayName("during a shutdown, the machines serve until the shards and singletons have stopped")
  void shutdown() throws Exception {
    var sum = startAlone("n1");
    var result = new CompletableFuture<Long>();
    CoordinatedShutdown.get(nodes.system("n1"))
        .addTask(
            CoordinatedShutdown.PhaseClusterShardingShutdownRegion(),
            "last command",
            () -> sum.propose(new Add(3)).thenApply(result::complete).thenApply(it -> Done.done()));

    assertThat(ShutdownPhases.of(nodes.system("n1")).transferLeadership())
        .isEqualTo(CoordinatedShutdown.PhaseClusterShutdown());
    nodes.stop("n1");
    assertThat(result).isCompletedWithValue(3L);
  }

  @Test
  @DisplayName("an archive is rejected before a file is created")
  void archive() {
    nodes.configure("pekko-raft.archive.location = \"" + path("archive") + "\"");

    assertThatThrownBy(() -> nodes.start("n1"))
        .hasMessageContainingAll("need the journal", "ctl backup");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @DisplayName("the warning about unused settings names only those that the application has set")
  void unusedSettings() {
    var config =
        ConfigFactory.parseString("pekko-raft.event-store.erase-within = 1d")
            .withFallback(ConfigFactory.parseResources("pekko-raft-test.conf"))
            .withFallback(ConfigFactory.parseResources("reference.conf"))
            .resolve();

    assertThat(JournalSettingsCheck.unusedSettings(config))
        .containsExactly("pekko-raft.event-store.erase-within");
  }

  @Test
  @DisplayName("machines, locks, leases, status, backup and restore need no jar of the journal")
  void withoutJars() throws Exception {
    var unneeded =
        "(rocksdbjni|pekko-(persistence-(query|typed|jdbc|cassandra|testkit)|projection|cluster-sharding)).*";

    var result =
        IsolatedClassPath.run(
            Application.class, jar -> !jar.matches(unneeded), List.of(), directory.toString());

    assertThat(result).isEqualTo("The backup has [locks, sum]");
  }

  public record Application(String directory) implements Callable<String> {
    @Override
    public String call() throws Exception {
      var config =
          ConfigFactory.parseString("include \"pekko-raft-cluster\"\ninclude \"pekko-raft-test\"");
      var system = ActorSystem.create(Behaviors.empty(), "app", ConfigFactory.load(config));
      try {
        var backups = Backups.of(system);
        assertThat(await(backups.create(Path.of(directory, "empty"))).machineGroups()).isEmpty();

        var raft = ClusterRaft.get(system);
        await(raft.init("sum", SumMachine::new).propose(new Add(1)));
        var locks = Locks.start(system, raft.init("locks", Locks::stateMachine));
        await(await(locks.acquire("invoices")).release());
        RaftLease.init(system, locks);
        assertThat(
                await(
                    LeaseProvider.get(system).getLease("job", "pekko-raft.lease", "me").acquire()))
            .isTrue();

        var port = FreePorts.next();
        await(RaftManagement.bind(system, "127.0.0.1", port));
        var http = new HttpTestClient(port);
        http.get("/raft/cluster").is(200);
        http.get("/raft/placement").is(200);
        http.get("/raft/projections").isProblem(404);
        assertThat(system.printTree())
            .doesNotContain("events-", "raft-leadership-log", "raft-erasure", "raft-scrub");

        var backup = Path.of(directory, "backup");
        await(backups.create(backup));
        var restored =
            Backups.restore(backup, RestoreTarget.of(List.of(Path.of(directory, "restored"))));
        return "The backup has " + restored.backup().machineGroups();
      } finally {
        system.terminate();
        await(system.getWhenTerminated());
      }
    }
  }
}
