package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.admin.ClusterStatus;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.placement.plan.Grouping.End;
import io.pekkoraft.internal.status.ClusterMonitor;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an operator sees of a regrouping: the command, the status, the health and the metrics. */
@FullTier
class GroupsOverNodesTest {

  private static final String SLOW =
      "pekko-raft { event-store.regrouping.rate = 64 KiB, metrics.interval = 200ms }";

  @TempDir Path directory;
  private final int port = FreePorts.next();
  private final String endpoint = "http://127.0.0.1:" + port;
  private ClusterNodes nodes;

  @Test
  @DisplayName("one regrouping finishes and the next is cancelled, and no new group is a problem")
  void finishedAndCancelled() throws Exception {
    try (var started = new ClusterNodes(directory, SLOW)) {
      nodes = started;
      start();
      ctl("groups", "0").exits(ExitCode.FAILED);

      assertThat(ctl("groups", "2").exits(ExitCode.OK).out()).contains("has 2 event groups");
      awaitValue(
          this::metrics,
          it -> it.contains("pekko_raft_cluster_event_groups 2.0") && !it.contains("\"events-0\""));
      assertThat(metrics()).contains("group=\"events-1\"");

      writeForMinutesOfCopying();
      awaitValue(() -> ctl("groups", "3", "--no-wait").out(), it -> it.contains("from 2 to 3"));
      awaitValue(this::statusWithoutProblemsOfNewGroups, GroupsOverNodesTest::newGroupsHaveFormed);
      // The list comes from a status that the node keeps for a moment.
      awaitValue(
          () -> ctl("groups").exits(ExitCode.OK).out(),
          it -> it.contains("events-1 (old)") && it.contains("events-5 (new)"));

      assertThat(ctl("groups", "--cancel").exits(ExitCode.OK).out())
          .contains("was cancelled", "has 2 event groups, until");
      assertThat(ctl("groups", "auto").exits(ExitCode.OK).out())
          .doesNotContain("cancelled", "until");
      assertThat(ctl("groups", "--cancel").exits(ExitCode.FAILED).err())
          .contains("Nothing was cancelled");

      warnsAfterGivingUp();
    }
  }

  private void warnsAfterGivingUp() throws Exception {
    var placement = Node.get(nodes.system("n3")).placement();
    await(placement.changeGrouping(it -> it.begun(3).cancelled(End.OUT_OF_SPACE)));
    awaitValue(this::metrics, it -> it.contains("pekko_raft_regrouping_stuck 1.0"));
    ctl("groups", "auto").exits(ExitCode.OK);
    awaitValue(this::metrics, it -> it.contains("pekko_raft_regrouping_stuck 0.0"));
  }

  private void start() throws Exception {
    nodes.start("n1");
    nodes.start("n2");
    nodes.configure("pekko-raft.http.port = " + port);
    nodes.start("n3");
    var all = List.of("n1", "n2", "n3").stream().map(it -> Node.get(nodes.system(it))).toList();
    for (var node : all) {
      await(node.ready());
    }
    // A degraded cluster refuses a regrouping.
    awaitValue(() -> ctl("groups", "2", "--no-wait").out(), it -> it.contains("2 event groups"));
  }

  private void writeForMinutesOfCopying() throws Exception {
    var client = Node.get(nodes.system("n3")).client();
    for (var id = 0; id < 16; id++) {
      var append = new Append("A|" + id, 0, List.of(TestEvents.event(1, "w", 1 << 20)));
      await(client.ask(append, Duration.ofSeconds(60)));
    }
  }

  private ClusterStatus statusWithoutProblemsOfNewGroups() throws Exception {
    var system = nodes.system("n3");
    var ready = await(Health.get(system).ready());
    var status = await(ClusterMonitor.get(system).freshStatus());
    assertThat(ready.problems() + " " + status.problems()).doesNotContainPattern("events-[345]");
    assertThat(status.groups())
        .extracting(ClusterStatus.Group::name)
        .containsExactly("events-1", "events-2", "raft-placement");
    return status;
  }

  private static boolean newGroupsHaveFormed(ClusterStatus status) {
    return status.inactiveGroups().stream()
            .filter(it -> it.state() == ClusterStatus.GroupState.HEALTHY)
            .count()
        == 3;
  }

  private String metrics() throws Exception {
    try (var body = URI.create(endpoint + "/metrics").toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private Shell.Outcome ctl(String... arguments) {
    return Shell.run(new String[] {"ctl", "-e", endpoint}, arguments);
  }
}
