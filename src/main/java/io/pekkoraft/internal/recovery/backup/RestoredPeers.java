package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine;
import io.pekkoraft.internal.cluster.placement.node.PlacementFiles;
import io.pekkoraft.internal.cluster.placement.node.PlacementSettings;
import io.pekkoraft.internal.cluster.placement.node.PlacementStorage;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.group.FounderStorage;
import io.pekkoraft.internal.core.group.NewGroup;
import io.pekkoraft.internal.store.replica.NewStore;
import io.pekkoraft.internal.store.replica.ReplicaStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Writes all that a restored data directory has besides the databases of the event groups: its id,
 * the placement table, and for each peer a log that begins with a snapshot.
 */
public final class RestoredPeers {
  private static final LogPosition FIRST_ENTRY = new LogPosition(Term.of(1), LogIndex.of(1));

  private RestoredPeers() {}

  /**
   * Blocks for seconds, because it starts an actor system.
   *
   * @param id of the directory. One that the cluster does not have gets no peers
   * @param snapshots of the plain groups and machine groups, by their names
   * @param storage opens the journal in a directory
   */
  public static void write(
      NewCluster cluster,
      String id,
      Path directory,
      Map<String, RestoredSnapshot> snapshots,
      Function<Path, FounderStorage> storage)
      throws IOException {
    FormatMarker.raise(directory, cluster.format());
    if (cluster.shape().isCluster()) {
      var files = PlacementFiles.in(PlacementSettings.directoryIn(directory.toString()));
      files.assignId(id);
      files.save(new PlacementStorage.Saved(cluster.table(), new TreeSet<>()));
    } else if (cluster.shape().groups() > 0) {
      FormatMarker.claim(directory, FormatMarker.Mode.ONE_JVM);
    }
    if (!cluster.has(id)) {
      return;
    }
    try (var node = storage.apply(directory)) {
      for (var name : cluster.groups().keySet()) {
        var group = cluster.groups().get(name);
        var founded = group.named(name);
        for (var peer : group.peersIn(id)) {
          switch (group.kind()) {
            case PLACEMENT -> node.addFounder(founded, peer, FIRST_ENTRY, tableOf(cluster, node));
            case EVENTS -> node.addFounder(founded, peer, FIRST_ENTRY, fenceOf(founded, node));
            case MACHINE, PLAIN ->
                snapshots
                    .get(name)
                    .addFounder(
                        node, founded, peer, cluster.time(), cluster.hasFinalSnapshotOf(group));
          }
        }
      }
    }
  }

  private static NewGroup.Content tableOf(NewCluster cluster, FounderStorage node) {
    var state = new PlacementStateMachine.State(Optional.of(cluster.table()));
    return NewGroup.contentOf(node.system(), new PlacementStateMachine(), state);
  }

  private static NewGroup.Content fenceOf(NewGroup group, FounderStorage node) {
    return NewGroup.contentOf(
        node.system(), new ReplicaStateMachine(), NewStore.fenceOf(group.id()));
  }
}
