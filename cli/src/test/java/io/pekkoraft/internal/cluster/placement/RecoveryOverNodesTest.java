package io.pekkoraft.internal.cluster.placement;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ClusterNodes;
import io.pekkoraft.CutJournal;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.node.operator.PlacementAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests, on real nodes, the procedures with which an operator recovers a cluster after nodes have
 * lost their data.
 */
@FullTier
@FourEventLoops
class RecoveryOverNodesTest {
  @TempDir private Path directory;

  private static PlacementAdmin admin(ClusterNodes nodes, String node) {
    return PlacementAdmin.of(nodes.system(node));
  }

  private static String endpointOf(ClusterNodes nodes, String node) throws Exception {
    var binding = await(RaftManagement.bind(nodes.system(node), "127.0.0.1", 0));
    return "http://127.0.0.1:" + binding.localAddress().getPort();
  }

  private static void awaitDataDirs(PlacementAdmin admin, int count) throws Exception {
    awaitValue(
        () -> await(admin.status()),
        status -> status.balanced() && status.dataDirs().size() == count);
  }

  private static RecoveryPlan awaitPlan(
      PlacementAdmin admin, Set<String> lost, Predicate<RecoveryPlan> condition) throws Exception {
    return (RecoveryPlan)
        awaitValue(
            () ->
                await(
                    admin
                        .planRecovery(lost)
                        .<Object>handle((plan, failure) -> failure == null ? plan : failure)),
            result -> result instanceof RecoveryPlan plan && condition.test(plan));
  }

  /**
   * Plans and executes a recovery. Returns false if the plan has become outdated in between, which
   * happens if a surviving leader appends an entry before it notices that its quorum is lost.
   */
  private static boolean recoverUnlessOutdated(PlacementAdmin admin, Set<String> lost)
      throws Exception {
    var plan = awaitPlan(admin, lost, any -> true);
    var failure = await(admin.recover(lost, plan.id()).handle((done, cause) -> cause));
    if (failure != null) {
      assertThat(failure).hasMessageContaining("plan is outdated");
    }
    return failure == null;
  }

  /** Waits until all replicas have the whole log, and returns the id of each event group. */
  private static Map<String, GroupId> awaitEqualLogs(ClusterNodes nodes, String node)
      throws Exception {
    var ids = new TreeMap<String, GroupId>();
    for (var group : RaftStore.get(nodes.system(node)).groups()) {
      awaitValue(
              () -> await(group.admin().status()).values(),
              all ->
                  all.size() == 3
                      && all.stream().map(RaftStatus::lastApplied).distinct().count() == 1)
          .forEach(status -> ids.put(status.group(), status.groupId()));
    }
    return ids;
  }

  @Test
  @DisplayName(
      "after the loss of two of five disks, only the groups without a quorum are rebuilt; a third"
          + " dead node is replaced at once")
  void twoDisksLost() throws Exception {
    try (var nodes = new ClusterNodes(directory, "pekko-raft.event-store.groups = 8")) {
      // On a busy machine, late heartbeats between five nodes would look like a cut link.
      nodes.configure("pekko.cluster.failure-detector.acceptable-heartbeat-pause = 30s");
      nodes.startThree();
      nodes.initAll();
      nodes.start("n4");
      nodes.start("n5");
      nodes.initAll();
      var admin = admin(nodes, "n4");
      awaitDataDirs(admin, 5);
      var start = Instant.now().minusMillis(1);
      nodes.depositInEachAccount("n4", 1);
      var before = awaitEqualLogs(nodes, "n4");
      var lost = Set.of("n1", "n2");
      assertThatThrownBy(() -> await(admin.declareLost("n1")))
          .hasMessageContaining("still answers");

      nodes.kill("n1");
      nodes.kill("n2");
      var plan = awaitPlan(admin, lost, any -> true);
      var recovered = plan.groups().stream().map(RecoveryPlan.Group::name).toList();
      // The placement group has five voters.
      assertThat(recovered).doesNotContain(PlacementTable.GROUP).hasSizeBetween(1, 7);
      assertThat(plan.groups().stream().flatMap(group -> group.lastWrite().stream()))
          .isNotEmpty()
          .allMatch(start::isBefore);
      awaitValue(() -> await(admin.status()).withoutQuorum(), recovered::equals);
      assertThatThrownBy(() -> await(admin.planRecovery(Set.of("n1"))))
          .hasMessageContaining("[n2] do not answer");
      assertThatThrownBy(() -> await(admin.recover(lost, "another")))
          .hasMessageContaining("outdated");
      awaitUntil(() -> recoverUnlessOutdated(admin, lost));

      nodes.depositInEachAccount("n4", 2);
      awaitDataDirs(admin, 3);
      awaitEqualLogs(nodes, "n4")
          .forEach((group, id) ->
              assertThat(id.equals(before.get(group)))
                  .as(group)
                  .isEqualTo(!recovered.contains(group)));

      var refusal = Node.get(nodes.start("n1")).placement().refused();
      assertThat(await(refusal)).hasMessageContaining("was given up");
      nodes.awaitShutdown("n1");

      nodes.kill("n3");
      nodes.start("n6");
      await(nodes.init("n6"));
      awaitUntil(() -> await(admin.declareLost("n3").handle((done, failure) -> failure == null)));
      awaitDataDirs(admin, 3);
      nodes.depositInEachAccount("n6", 3);
    }
  }

  @Test
  @DisplayName(
      "a recovery is refused on a node without a disk, and while a node may remember lost events")
  void nodeWithoutDisk() throws Exception {
    try (var nodes = new ClusterNodes(directory, "pekko-raft.event-store.groups = 1")) {
      nodes.configure(ClusterNodes.LONG_LEASE);
      nodes.startThree();
      nodes.startWithoutDisk("web");
      nodes.initAll();
      var web = admin(nodes, "web");
      awaitDataDirs(web, 3);
      var lost = Set.of("n1", "n2");
      Shell.run("ctl", "-e", endpointOf(nodes, "web"), "projections").exits(0);

      nodes.kill("n1");
      nodes.kill("n2");
      var plan = awaitPlan(web, lost, any -> true);

      assertThat(plan.groups()).map(RecoveryPlan.Group::name).contains(PlacementTable.GROUP);
      // A new plan would not help, so the error is the same if the plan is outdated.
      for (var planId : List.of(plan.id(), "outdated")) {
        assertThatThrownBy(() -> await(web.recover(lost, planId)))
            .hasMessageContainingAll("has no data directory", "Nothing was changed", "[n3]");
      }

      awaitPlan(admin(nodes, "n3"), lost, any -> true);
      assertThat(
              Shell.run("recover", "-e", endpointOf(nodes, "n3"), "n1", "n2", "--yes")
                  .exits(1)
                  .err())
          .contains("web] may have events in memory", "Nothing was changed");
    }
  }

  @Test
  @DisplayName("a recovery is refused until the node has a new archive location")
  void formerArchive() throws Exception {
    try (var nodes = new ClusterNodes(directory, "pekko-raft.event-store.groups = 1")) {
      nodes.configure(ClusterNodes.LONG_LEASE);
      nodes.configure(
          "pekko-raft.archive { interval = 200ms, location = \"%s\" }"
              .formatted(directory.resolve("archive")));
      nodes.startThree();
      nodes.initAll();
      var backups = RaftStore.get(nodes.system("n3")).backups();
      awaitUntil(() -> backups.archive().orElseThrow().newest().isPresent());
      awaitDataDirs(admin(nodes, "n3"), 3);
      nodes.kill("n1");
      nodes.kill("n2");
      awaitPlan(admin(nodes, "n3"), Set.of("n1", "n2"), it -> !it.eventGroups().isEmpty());

      var outcome = Shell.run("recover", "-e", endpointOf(nodes, "n3"), "n1", "n2", "--yes");

      assertThat(outcome.exits(1).err())
          .contains("pekko-raft.archive.location =", "Nothing was changed");
    }
  }

  @Test
  @DisplayName(
      "when all journals have lost their ends, the groups continue with the newer data of the event"
          + " store")
  void allJournalsCut() throws Exception {
    var all = List.of("n1", "n2", "n3");
    try (var nodes = new ClusterNodes(directory, "pekko-raft.event-store.groups = 2")) {
      nodes.startThree();
      nodes.initAll();
      nodes.depositInEachAccount("n1", 1);
      nodes.deposit("n1", "cut-here");
      nodes.depositInEachAccount("n1", 2);
      awaitEqualLogs(nodes, "n1");
      for (var group : RaftStore.get(nodes.system("n1")).groups()) {
        for (var peer : await(group.admin().status()).keySet()) {
          await(group.admin().takeSnapshot(peer, Duration.ofSeconds(60)));
        }
      }
      for (var node : all) {
        nodes.kill(node);
        CutJournal.at("cut-here", directory.resolve(node));
      }
      nodes.startThree();
      all.forEach(nodes::init);

      var admin = admin(nodes, "n1");
      var plan = awaitPlan(admin, Set.of(), found -> found.groups().size() == 3);
      assertThat(plan.groups()).allMatch(RecoveryPlan.Group::damaged);
      assertThat(plan.discardedOn()).isNotEmpty();
      var endpoint = endpointOf(nodes, "n1");
      assertThat(Shell.run("ctl", "-e", endpoint, "explain", "--group", "events-0").out())
          .contains("only `pekko-raft recover`");
      assertThat(Shell.run("recover", "-e", endpoint, "--yes", "--discard-replicas").exits(0).out())
          .contains("events-1", "this replica has lost data");

      nodes.depositInEachAccount("n2", 3);
      awaitDataDirs(admin, 3);
      for (var node : all) {
        nodes.kill(node);
      }
      nodes.start("n2");
      nodes.start("n3");
      nodes.initAll();
      nodes.depositInEachAccount("n2", 4);
    }
  }
}
