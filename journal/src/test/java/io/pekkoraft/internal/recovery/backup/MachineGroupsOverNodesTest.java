package io.pekkoraft.internal.recovery.backup;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.Tickets;
import io.pekkoraft.Tickets.Draw;
import io.pekkoraft.Tickets.Ticket;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.internal.node.operator.PlacementAdmin;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how a machine group (a Raft group that runs an application's state machine on cluster
 * nodes) is restored or recovered after all or most nodes of its cluster are lost.
 */
@FullTier
class MachineGroupsOverNodesTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  @TempDir private Path directory;

  private static RaftGroup init(ClusterNodes nodes, String node) {
    return ClusterRaft.get(nodes.system(node))
        .init(
            "tickets",
            Tickets::new,
            RaftSettings.create(
                nodes.system(node), ConfigFactory.parseString("client.timeout = 1m")));
  }

  private static RaftGroup start(ClusterNodes nodes) {
    nodes.startThree();
    return NODES.stream().map(node -> init(nodes, node)).toList().get(0);
  }

  @Test
  @DisplayName(
      "a node without a replica backs a group up, and the restored one outranks the former")
  void restore() throws Exception {
    var backup = directory.resolve("backup");
    Ticket last;
    try (var nodes = new ClusterNodes(directory.resolve("former"), "")) {
      var group = start(nodes);
      await(group.propose(new Draw()));
      nodes.startWithoutDisk("client");
      var info = await(RaftStore.get(nodes.system("client")).backups().create(backup));
      assertThat(info.machineGroups()).containsExactly("tickets");
      last = await(group.propose(new Draw()));
    }

    var restored = directory.resolve("restored");
    Backups.restore(backup, RestoreTarget.of(NODES.stream().map(restored::resolve).toList()));
    try (var nodes = new ClusterNodes(restored, "")) {
      var group = start(nodes);
      var ticket = await(group.propose(new Draw()));

      assertThat(ticket.count()).isEqualTo(2);
      ticket.assertSupersedes(last);
      assertThat(await(group.admin().members()).configuration().voters()).hasSize(3);
    }
  }

  @Test
  @DisplayName(
      "after a lost quorum, a group continues from its survivor with higher tokens, and regains its"
          + " replicas")
  void lostQuorum() throws Exception {
    try (var nodes = new ClusterNodes(directory, ClusterNodes.LONG_LEASE)) {
      var group = start(nodes);
      var system = nodes.system("n1");
      var last = await(group.propose(new Draw()));

      awaitUntil(() ->
          await(group.admin().status(PeerId.of("s1"))).orElseThrow().lastIndex().value()
              >= last.index());
      var subscriber =
          group.subscribe(Ticket.class, LogIndex.of(last.index())).runWith(Sink.ignore(), system);

      nodes.kill("n2");
      nodes.kill("n3");
      var admin = PlacementAdmin.of(system);
      var lost = Set.of("n2", "n3");
      awaitUntil(() ->
          await(
              admin
                  .planRecovery(lost)
                  .thenCompose(plan -> admin.recover(lost, plan.id()))
                  .handle((done, failure) -> failure == null)));
      // The survivor restarts after the decision is stored. A command that reached it before the
      // restart would have an unknown outcome.
      awaitUntil(() ->
          await(
              group
                  .admin()
                  .members()
                  .thenApply(members -> members.configuration().voters().size() == 1)
                  .exceptionally(failure -> false)));

      var ticket = await(group.propose(new Draw()));
      assertThat(ticket.count()).isEqualTo(2);
      ticket.assertSupersedes(last);
      assertThatThrownBy(() -> await(subscriber)).hasCauseInstanceOf(SubscriptionFailed.class);

      for (var node : List.of("n4", "n5")) {
        nodes.start(node);
        init(nodes, node);
      }
      awaitUntil(() -> await(group.admin().members()).configuration().voters().size() == 3);
    }
  }
}
