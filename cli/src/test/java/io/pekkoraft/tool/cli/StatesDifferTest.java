package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the runbook "States differ" on a cluster with a machine group. */
@FullTier
class StatesDifferTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final String SETTINGS =
      ClusterNodes.LONG_LEASE
          + """

          pekko-raft {
            client.timeout = 60s
            limits-for-tests.monitoring.state-check.interval = 200ms
          }
          """;

  @TempDir private Path directory;

  record Charge() implements Command<Long>, CborSerializable {}

  record Total() implements Query<Long>, CborSerializable {}

  private static StateMachine<Long> charging(long fee) {
    return new StateMachine<>() {
      @Override
      public Long emptyState() {
        return 0L;
      }

      @Override
      public CommandHandler<Long> commandHandler() {
        return (_, total, _) -> Effect().persist(total + fee).thenReply(total + fee);
      }

      @Override
      public QueryHandler<Long> queryHandler() {
        return (total, _) -> total;
      }
    };
  }

  @Test
  @DisplayName("status, may-stop and backup report the difference, and one command repairs it")
  void machineGroup() throws Exception {
    try (var nodes = new ClusterNodes(directory, SETTINGS)) {
      nodes.startThree();
      var groups = new ArrayList<RaftGroup>();
      for (var node : NODES) {
        var fee = node.equals("n3") ? 7 : 5;
        groups.add(ClusterRaft.get(nodes.system(node)).init("fees", () -> charging(fee)));
      }
      var group = groups.getFirst();
      awaitUntil(() -> await(group.admin().members()).configuration().voters().size() == 3);
      await(group.propose(new Charge()));
      var outvoted = awaitValue(() -> quarantinedPeer(group), Optional::isPresent).orElseThrow();

      assertThat(await(group.read(new Total()))).isEqualTo(5);
      var n3 = nodes.system("n3");
      var impatient = RaftSettings.create(n3, ConfigFactory.parseString("client.timeout = 200ms"));
      var local = RaftGroup.of(n3, "fees", Set.of(outvoted), impatient);
      awaitUntil(() ->
          await(
                  local
                      .localState(Long.class, ReadConsistency.atLeast(LogIndex.ZERO))
                      .handle((_, failure) -> String.valueOf(failure)))
              .contains("repair-state"));
      var port =
          await(RaftManagement.bind(nodes.system("n1"), "127.0.0.1", 0)).localAddress().getPort();
      var shell = new Transcript("", port, directory);
      awaitUntil(() -> shell.ctl("status").out().contains("repair-state fees"));
      assertThat(shell.ctl("status --group fees").out()).contains("repair-state fees");
      assertThat(shell.ctl("explain").exitCode()).isNotZero();
      for (var node : NODES) {
        assertThat(shell.ctl("may-stop " + node).exitCode()).isNotZero();
      }
      var backup = directory.resolve("backup");
      assertThatThrownBy(() -> await(RaftStore.get(nodes.system("n1")).backups().create(backup)))
          .hasMessageContaining("The states of group fees differ");

      shell.ctl("repair-state fees " + outvoted + " --yes").exits(ExitCode.OK);

      assertThat(quarantinedPeer(group)).isEmpty();
      assertThat(await(group.read(new Total()))).isEqualTo(7);
      Shell.untilSuccess(() -> shell.ctl("may-stop n1"));
      assertThat(await(RaftStore.get(nodes.system("n1")).backups().create(backup)).machineGroups())
          .containsExactly("fees");
    }
  }

  private static Optional<PeerId> quarantinedPeer(RaftGroup group) throws Exception {
    return await(group.admin().explain()).values().stream()
        .filter(peer ->
            peer.problems().stream()
                .anyMatch(it ->
                    it.kind() == Problem.Kind.STATE_DIVERGED
                        && it.peer().equals(Optional.of(peer.peer()))))
        .map(Explanation::peer)
        .findFirst();
  }
}
