package io.pekkoraft.internal.recovery.backup;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.internal.core.common.util.FormatVersions.OF_0_4_0;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.raft.persistence.SnapshotContent;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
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

  private void startWithArchive() throws Exception {
    nodes =
        new ClusterNodes(
            directory,
            "pekko-raft.archive { location = \"%s\", interval = 200ms }"
                .formatted(directory.resolve("archive")));
    nodes.startThree();
    nodes.initAll();
  }

  /** Returns a base backup that began after this call. */
  private BackupInfo newBaseBackup(String node) throws Exception {
    var backups = Backups.of(nodes.system(node));
    var requested = Instant.now();
    awaitUntil(() -> await(backups.requestBase().handle((it, failure) -> failure == null)));
    return awaitValue(
            () -> backups.last().filter(it -> it.time().isAfter(requested)), Optional::isPresent)
        .orElseThrow();
  }

  @Test
  @DisplayName(
      "before the upgrade is finalized, backups have all plain groups, in the format of 0.4.0")
  void notFinalized() throws Exception {
    List.of("n1", "n2", "n3").forEach(it -> FormatMarker.raise(directory.resolve(it), OF_0_4_0));
    startWithArchive();
    var machine =
        Stream.of("n1", "n2", "n3")
            .map(it -> ClusterRaft.get(nodes.system(it)).init("machine", SumMachine::new))
            .toList();
    await(machine.getFirst().propose(new SumMachine.Add(1)));
    spawn("n1", "first");
    spawn("n3", "sum");

    assertThat(backUp("n2", "backup").plainGroups()).containsExactlyInAnyOrder("first", "sum");
    var base = newBaseBackup("n2");

    assertThat(base.plainGroups()).containsExactlyInAnyOrder("first", "sum");
    assertHasFormerFormat(directory.resolve("backup"));
    assertHasFormerFormat(Path.of(base.location().split(":", 2)[1]));
  }

  private static void assertHasFormerFormat(Path folder) throws Exception {
    var backup = BackupDirectory.open(folder);
    assertThat(backup.format()).isEqualTo(OF_0_4_0);
    for (var group : List.of("first", "sum", "machine")) {
      var snapshot = new ByteArrayInputStream(backup.readAll(group + ".snapshot"));
      assertThat(SnapshotContent.formatVersionOf(snapshot)).as(group).isLessThanOrEqualTo(OF_0_4_0);
    }
    var manifest = new ObjectMapper().readTree(backup.readAll(BackupManifest.FILE));
    assertThat(
            Stream.of(
                    "",
                    "/checkpoints/0",
                    "/checkpoints/0/position",
                    "/checkpoints/0/files/0",
                    "/plainGroups/0",
                    "/machineGroups/0")
                .map(path ->
                    manifest.at(path).properties().stream()
                        .map(Map.Entry::getKey)
                        .sorted()
                        .collect(joining(" "))))
        .as("the fields that 0.4.0 reads")
        .containsExactly(
            "checkpoints cluster format id machineGroups missingMachineGroups plainGroups replicas"
                + " time",
            "erasureMark files lastScrub position",
            "batch digest group",
            "checksum name size",
            "bytes index local name term voters",
            "bytes index name term");
  }

  @Test
  @DisplayName(
      "a backup names a node that is down unless it is excluded, and the archive continues")
  void silentNode() throws Exception {
    startWithArchive();
    newBaseBackup("n1");
    spawn("n2", "first");
    spawn("n3", "sum");
    nodes.kill("n3");

    assertThatThrownBy(() -> backUp("n1", "backup")).hasMessageContaining("--without-node n3");
    assertThat(directory.resolve("backup")).doesNotExist();

    assertThat(newBaseBackup("n1").plainGroups()).containsExactly("first");
    var backups = Backups.of(nodes.system("n1"));
    awaitUntil(() ->
        backups.archive().orElseThrow().warnings().toString().contains("only on the nodes [n3]"));
    var tolerant = Backups.of(nodes.system("n1")).withoutNodes(Set.of("n3"));
    assertThat(await(tolerant.create(directory.resolve("backup"))).plainGroups())
        .containsExactly("first");
    assertThat(
            await(tolerant.withoutGroups(Set.of("first")).create(directory.resolve("empty")))
                .plainGroups())
        .isEmpty();
  }

  @Test
  @DisplayName("a backup names a group that has data but does not run, unless it is excluded")
  void notSpawned() throws Exception {
    nodes = new ClusterNodes(directory, "pekko-raft.placement.replicas = 1");
    nodes.start("n1", directory.resolve("n1"));
    nodes.initAll();
    await(spawn("n1", "deleted").delete());
    await(spawn("n1", "sum").stop());

    assertThatThrownBy(() -> backUp("n1", "backup"))
        .hasMessageContainingAll("plain group sum", "no node runs it", "--without-group sum");
    var tolerant = Backups.of(nodes.system("n1")).withoutGroups(Set.of("sum"));
    assertThat(await(tolerant.create(directory.resolve("backup"))).plainGroups()).isEmpty();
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
    assertThatThrownBy(
            () -> await(backups.withoutNodes(Set.of("n3")).create(directory.resolve("partial"))))
        .hasMessageContainingAll("plain group sum", "do not answer: n3", "--without-group sum");

    var three = List.of(directory.resolve("x"), directory.resolve("y"), directory.resolve("z"));
    assertThatThrownBy(() -> Backups.restore(directory.resolve("backup"), RestoreTarget.of(three)))
        .hasMessageContaining("Name one peer for each directory");

    var restored = directory.resolve("restored");
    Backups.restore(directory.resolve("backup"), RestoreTarget.of(List.of(restored)));
    nodes.close();
    nodes = new ClusterNodes(directory.resolve("second"), "pekko-raft.placement.replicas = 1");
    nodes.start("n1", restored);
    assertThat(await(spawn("n1", "sum").propose(new SumMachine.Add(1)))).isEqualTo(11);

    spawn("n1", "first"); // A backup fails while a restored group does not run.
    backUp("n1", "with-sum");
    nodes.stop("n1");
    nodes.start("n1", restored);
    await(RaftStore.get(nodes.system("n1")).ready());
    spawn("n1", "first");
    assertThatThrownBy(() -> backUp("n1", "before-spawn")).hasMessageContaining("plain group sum");
  }
}
