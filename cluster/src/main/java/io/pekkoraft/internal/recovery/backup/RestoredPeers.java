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
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Writes the Raft state of a restored data directory (the directory in which a node stores its
 * data): the directory's id, the placement table (which assigns replicas to data directories), and
 * for each peer a log that starts with a snapshot. A restore creates new Raft groups instead of
 * continuing the old logs, so each peer is written as a founding member of its group in the {@link
 * NewCluster}, that is, as one of the peers with which the group is first started.
 *
 * <p>The RocksDB databases of the event groups (the Raft groups that store the event store's
 * entities) are not written here; the caller restores them.
 */
public final class RestoredPeers {
  private static final LogPosition FIRST_ENTRY = new LogPosition(Term.of(1), LogIndex.of(1));

  private RestoredPeers() {}

  /**
   * Writes the peers of one data directory. If the library places groups on the nodes of a Pekko
   * Cluster, also writes the directory id and the placement table. This method can block for
   * several seconds, because it starts an actor system.
   *
   * @param id the id of the data directory. If {@code cluster} has no directory with this id, no
   *     peers are written
   * @param snapshots the initial snapshot of each group that runs a state machine of the
   *     application, keyed by group name
   * @param storage opens the Raft journal and snapshot storage in a directory
   * @param eventGroups returns the initial snapshot of an event group
   */
  public static void write(
      NewCluster cluster,
      String id,
      Path directory,
      Map<String, RestoredSnapshot> snapshots,
      Function<Path, FounderStorage> storage,
      BiFunction<NewGroup, FounderStorage, NewGroup.Content> eventGroups)
      throws IOException {
    // A snapshot can be newer than the events that are restored with it.
    var formats = snapshots.values().stream().mapToInt(snapshot -> snapshot.backup().format());
    FormatMarker.raise(directory, formats.reduce(cluster.format(), Math::max));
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
            case EVENTS ->
                node.addFounder(founded, peer, FIRST_ENTRY, eventGroups.apply(founded, node));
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
}
