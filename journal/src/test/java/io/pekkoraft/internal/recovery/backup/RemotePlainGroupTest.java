package io.pekkoraft.internal.recovery.backup;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests backups of a cluster in which a plain group runs on only one of the nodes. */
@FullTier
class RemotePlainGroupTest {
  @TempDir Path directory;
  @AutoClose private ClusterNodes nodes;

  private RaftGroup spawn(String node, String name) throws Exception {
    var system = nodes.system(node);
    var peers = Map.of(PeerId.of("a"), nodes.address(node));
    var group =
        RaftGroup.spawn(
            system, name, PeerId.of("a"), peers, SumMachine::new, RaftSettings.create(system));
    await(group.propose(new SumMachine.Add(5)));
    return group;
  }

  private BackupInfo backUp(String node, String name) throws Exception {
    return await(Backups.of(nodes.system(node)).create(directory.resolve(name)));
  }

  @Test
  @DisplayName("a backup and the archive include the plain groups of other nodes, or name them")
  void otherNodes() throws Exception {
    var archive = directory.resolve("archive").toString();
    nodes =
        new ClusterNodes(
            directory,
            """
            pekko-raft.archive { location = "%s", interval = 200ms }
            pekko-raft.backup.excluded-groups = [cache]
            """
                .formatted(archive));
    nodes.startThree();
    nodes.initAll();
    spawn("n1", "first");
    spawn("n2", "cache");
    spawn("n3", "cache");
    spawn("n3", "sum");

    assertThat(backUp("n2", "backup").plainGroups()).containsExactlyInAnyOrder("first", "sum");
    var backups = Backups.of(nodes.system("n2"));
    awaitValue(
        () -> await(backups.requestBase().handle((it, failure) -> failure == null)), it -> it);
    awaitValue(
        () ->
            backups
                .last()
                .filter(it -> it.location().contains(archive))
                .map(it -> it.plainGroups().size()),
        Optional.of(2)::equals);

    spawn("n1", "twin");
    spawn("n3", "twin");
    assertThatThrownBy(() -> backUp("n2", "ambiguous"))
        .hasMessageContainingAll("plain group twin", "excluded-groups = [\"twin\"]");

    nodes.kill("n3");
    assertThatThrownBy(() -> backUp("n2", "partial"))
        .hasMessageContainingAll("plain group sum", nodes.address("n3").hostPort());

    var three = List.of(directory.resolve("x"), directory.resolve("y"), directory.resolve("z"));
    assertThatThrownBy(() -> Backups.restore(directory.resolve("backup"), RestoreTarget.of(three)))
        .hasMessageContaining("Name one peer for each directory");

    var restored = directory.resolve("restored");
    Backups.restore(directory.resolve("backup"), RestoreTarget.of(List.of(restored)));
    nodes.close();
    nodes = new ClusterNodes(directory.resolve("second"), "pekko-raft.placement.replicas = 1");
    nodes.start("n1", restored);
    assertThat(await(spawn("n1", "sum").propose(new SumMachine.Add(1)))).isEqualTo(11);

    backUp("n1", "with-sum");
    nodes.stop("n1");
    nodes.start("n1", restored);
    await(RaftStore.get(nodes.system("n1")).ready());
    assertThatThrownBy(() -> backUp("n1", "before-spawn")).hasMessageContaining("plain group sum");
  }
}
