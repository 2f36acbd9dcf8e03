package io.pekkoraft.process;

import static io.pekkoraft.internal.core.common.util.FormatVersions.OF_0_4_0;
import static io.pekkoraft.internal.core.common.util.FormatVersions.OF_0_5_0;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FourEventLoops;
import io.pekkoraft.LongRun;
import io.pekkoraft.internal.core.group.GroupNames;
import io.pekkoraft.tool.cli.Shell;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import shop.CountingShop;

/**
 * Follows docs/operations/upgrades.md from the {@link PreviousRelease} to this build, under load.
 * Three processes run a plain group, a machine group, the journal and a view. The application is
 * compiled against the previous release, and keeps its classes and settings throughout.
 */
@Processes
@FourEventLoops
class UpgradeFromPreviousReleaseTest {
  private static final List<String> EVENT_GROUPS = List.of("events-0", "events-1", "events-2");

  private PreviousRelease previous;
  private ShopCluster cluster;
  private Load sales;
  private CounterLoad counters;
  private ShopNode n1;
  private ShopNode n2;
  private ShopNode n3;

  @BeforeEach
  void createCluster(TestInfo test) throws Exception {
    previous = PreviousRelease.build();
    var name = "previous-release-" + test.getTestMethod().orElseThrow().getName();
    cluster = ShopCluster.create(name, CountingShop.class, EVENT_GROUPS.size());
    sales = new Load(cluster);
    counters = new CounterLoad(cluster, cluster.nodes(1, 2, 3));
    cluster.useApplication(previous.shopSettings());
    cluster.useDefaultDowning();
    var application = previous.compileShop(CountingShop.class, cluster.directory().resolve("shop"));
    for (var node : cluster.nodes(1, 2, 3)) {
      node.classPath(application);
      node.library(previous.library());
    }
    n1 = cluster.node(1);
    n2 = cluster.node(2);
    n3 = cluster.node(3);
  }

  @AfterEach
  void stop() {
    if (cluster != null) {
      counters.close();
      sales.close();
      cluster.close();
      cluster = null;
    }
  }

  @Test
  @DisplayName("beside two new nodes, a node of 0.4.0 is upgraded, rolled back and finalized")
  void lastNode() throws Exception {
    cluster.useSeedNodes(); // The nodes start faster without Cluster Bootstrap.
    n2.library(Jvm.LIBRARY);
    n3.library(Jvm.LIBRARY);
    start();
    sendAllRequestsTo(n1);
    sendAllRequestsTo(n2);

    upgrade(n1);
    awaitOutput(n1, "activates version " + OF_0_5_0, "upgrade");
    requireActiveFormat(n1, OF_0_4_0);
    sendAllRequestsTo(n1);

    rollBack(n1);
    sendAllRequestsTo(n1);
    requireNoFinalization(n2, "[n1]");

    upgrade(n1);
    finalizeUpgrade();
    audit();
  }

  @Test
  @LongRun
  @DisplayName("a cluster of 0.4.0 is upgraded node by node, with a rollback, and finalized")
  void wholeCluster() throws Exception {
    start();
    sendAllRequestsTo(n1);
    backUp(n1, "before", "--without-node=n2,n3");

    upgrade(n1);
    sendAllRequestsTo(n1);
    sendAllRequestsTo(n2);
    backUp(n1, "mixed", "--without-node=n2,n3");

    upgrade(n2);
    sendAllRequestsTo(n2);

    rollBack(n2);
    sendAllRequestsTo(n2);

    upgrade(n2);
    sendAllRequestsTo(n3);
    requireNoFinalization(n1, "[n3]");

    upgrade(n3);
    finalizeUpgrade();

    stop(n3);
    n3.library(previous.library());
    n3.launch();
    assertThat(n3.awaitExit()).isNotZero();
    assertThat(n3.log()).content().contains(n3.dataDir() + "] has format version " + OF_0_5_0);
    start(n3, Jvm.LIBRARY);
    audit();
  }

  private void start() throws Exception {
    cluster.start(1, 2, 3);
    counters.start();
    sales.awaitSales();
    awaitHealthy();
  }

  private void upgrade(ShopNode node) throws Exception {
    stop(node);
    start(node, Jvm.LIBRARY);
    cluster.report("%s is upgraded", node);
  }

  private void rollBack(ShopNode node) throws Exception {
    stop(node);
    start(node, previous.library());
    cluster.report("%s is rolled back", node);
  }

  private void stop(ShopNode node) throws Exception {
    untilSuccess(node, "may-stop", node.toString());
    node.stop();
  }

  private void start(ShopNode node, List<String> library) throws Exception {
    node.library(library);
    node.launch();
    node.awaitServing();
    sales.awaitSales();
  }

  /**
   * Makes a node the leader of all groups, and requires that it serves the requests of all nodes.
   */
  private void sendAllRequestsTo(ShopNode leader) throws Exception {
    untilSuccess(leader, "placement", "pause"); // Otherwise the leaders are spread again.
    for (var group : CounterLoad.GROUPS) {
      whileLeading(leader, List.of(group), () -> counters.tryAllRequests(group));
    }
    whileLeading(leader, EVENT_GROUPS, counters::tryJournal);
    whileLeading(
        leader,
        List.of(GroupNames.PLACEMENT_GROUP),
        () -> cluster.serving().stream().allMatch(node -> succeeds(node, "placement", "resume")));
    cluster.report("%s has led all groups, and served all nodes", leader);
  }

  /** Repeats requests until they succeed without an election in any of the groups. */
  private void whileLeading(ShopNode leader, List<String> groups, Callable<Boolean> requests)
      throws Exception {
    cluster.poll(
        () -> {
          var terms = lead(leader, groups);
          return requests.call() && lead(leader, groups).equals(terms);
        },
        hasSucceeded -> hasSucceeded);
  }

  /** Transfers the groups that a node does not lead to that node, and returns their terms. */
  private List<Long> lead(ShopNode node, List<String> groups) throws Exception {
    var placedPeer = cluster.poll(() -> cluster.peerOf(node), peer -> !peer.isEmpty());
    var terms = new ArrayList<Long>();
    for (var group : groups) {
      var peer = group.equals(CountingShop.PLAIN) ? node.toString() : placedPeer;
      var status =
          cluster.poll(
              () -> {
                if (!leadership(group).leader().equals(peer)) {
                  succeeds(node, "transfer", peer, "--group=" + group);
                }
                return leadership(group);
              },
              current -> current.leader().equals(peer));
      terms.add(status.term());
    }
    return terms;
  }

  private record Leadership(String leader, long term) {}

  private Leadership leadership(String group) throws Exception {
    var status = cluster.admin("/raft/status?group=" + group).json();
    return new Leadership(
        status.path("leader").asText(), Long.parseLong(status.get("term").asText()));
  }

  private void backUp(ShopNode node, String name, String option) throws Exception {
    var backup = cluster.directory().resolve("data/backup-" + name).toString();
    untilSuccess(node, "backup", backup, option);
    Shell.run("backup", "verify", backup).exits(0);
  }

  private void requireNoFinalization(ShopNode upgraded, String oldNodes) throws Exception {
    awaitOutput(upgraded, oldNodes, "upgrade");
    assertThat(upgraded.ctl("upgrade", "finalize").exits(1).err())
        .contains("Nothing was changed", oldNodes);
    requireActiveFormat(upgraded, OF_0_4_0);
  }

  private void finalizeUpgrade() throws Exception {
    awaitOutput(n1, "There is nothing to finalize.", "upgrade", "finalize");
    requireActiveFormat(n1, OF_0_5_0);
    sendAllRequestsTo(n3);
  }

  private void requireActiveFormat(ShopNode node, int version) throws Exception {
    assertThat(untilSuccess(node, "upgrade"))
        .contains("Format version " + version + " is active")
        .containsPattern(CountingShop.PLAIN + " +" + version + " +" + node);
  }

  private void audit() throws Exception {
    sales.audit();
    counters.audit();
    awaitHealthy();
    for (var node : cluster.serving()) {
      assertThat(node.log())
          .content()
          .doesNotContainPattern("NoSuch(Method|Field)Error|NoClassDefFound|AbstractMethodError");
    }
  }

  private void awaitHealthy() throws Exception {
    awaitOutput(n2, "All groups are available and fully replicated.", "status");
  }

  private void awaitOutput(ShopNode node, String text, String... command) throws Exception {
    cluster.poll(() -> ctl(node, command).out(), output -> output.contains(text));
  }

  /** Repeats a command of {@code ctl}, which an election may fail, and returns its output. */
  private String untilSuccess(ShopNode node, String... command) throws Exception {
    return cluster.poll(() -> ctl(node, command), outcome -> outcome.exitCode() == 0).out();
  }

  private boolean succeeds(ShopNode node, String... command) {
    return ctl(node, command).exitCode() == 0;
  }

  private Shell.Outcome ctl(ShopNode node, String... command) {
    var outcome = node.ctl(command);
    if (outcome.exitCode() != 0) {
      cluster.report(
          "ctl %s on %s: %s", String.join(" ", command), node, outcome.toString().strip());
    }
    return outcome;
  }
}
