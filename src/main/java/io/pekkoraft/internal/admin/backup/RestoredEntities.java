package io.pekkoraft.internal.admin.backup;

import io.pekkoraft.LogIndex;
import io.pekkoraft.LogPosition;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.backup.RestoreResult;
import io.pekkoraft.internal.common.util.OptionalDependency;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.NewStore;
import io.pekkoraft.internal.eventstore.replica.ReplicaStateMachine;
import io.pekkoraft.internal.eventstore.schema.Regrouping;
import io.pekkoraft.internal.group.NewGroup;
import io.pekkoraft.internal.group.OfflineNode;
import io.pekkoraft.internal.placement.LocalPlacement;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.driver.PlacementStateMachine;
import io.pekkoraft.internal.placement.node.PlacementFiles;
import io.pekkoraft.internal.placement.node.PlacementSettings;
import io.pekkoraft.internal.placement.node.PlacementStorage;
import io.pekkoraft.internal.placement.plan.PlacementRules;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import io.pekkoraft.internal.placement.plan.PlacementTable.DataDir;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/** Places the entity groups of a new cluster on its data directories, and fills them. Blocks. */
final class RestoredEntities {
  private static final LogPosition FIRST_ENTRY = new LogPosition(Term.of(1), LogIndex.of(1));

  private static final int DEFAULT_CAPACITY = 100;

  private final RestoreResult plan;
  private final List<Path> directories;
  private final PlacementTable table;

  /** The peers that each directory has of the groups that are placed there. */
  private final List<List<PeerId>> peersOfNode = new ArrayList<>();

  private final List<NewGroup> groups = new ArrayList<>();

  /** Without a cluster there is one directory, which has all peers. */
  RestoredEntities(RestoreResult plan, int formatVersion, List<Path> directories) {
    this.plan = plan;
    this.directories = directories;
    if (plan.cluster()) {
      this.table = placeOnDataDirs(formatVersion);
    } else {
      this.table = LocalPlacement.firstTable(plan.groups()).withFormatVersion(formatVersion);
      peersOfNode.add(LocalPlacement.peersOfEachGroup(plan.replicas()));
    }
    table
        .groups()
        .forEach(
            (name, dataDirs) ->
                groups.add(
                    NewGroup.of(
                        name,
                        plan.cluster()
                            ? dataDirs.stream().map(PlacementTable::peerOn).toList()
                            : peersOfNode.get(0))));
  }

  /** A data directory gets its name, zone, capacity and address when its node starts. */
  private PlacementTable placeOnDataDirs(int formatVersion) {
    var files =
        directories.stream()
            .map(path -> PlacementFiles.in(PlacementSettings.directoryIn(path.toString())))
            .toList();
    var dataDirs = new ArrayList<DataDir>();
    for (var store : files) {
      var name = "restored-" + (dataDirs.size() + 1);
      dataDirs.add(
          new DataDir(store.id(), name, "", DEFAULT_CAPACITY, "", PlacementTable.DataDirState.UP));
    }
    var placed =
        PlacementRules.firstTable(
                UUID.randomUUID().toString(), dataDirs, plan.groups(), plan.replicas())
            .withVersion(1)
            .withFormatVersion(formatVersion);
    for (var store : files) {
      store.save(new PlacementStorage.Saved(placed, new TreeSet<>()));
      peersOfNode.add(
          List.of(PlacementTable.peerOn(placed.dataDirNumberOf(store.id()).orElseThrow())));
    }
    return placed;
  }

  private List<PeerId> peersOn(int node, NewGroup group) {
    return peersOfNode.get(node).stream().filter(group.founders()::contains).toList();
  }

  private static boolean isPlacementGroup(NewGroup group) {
    return group.name().equals(PlacementTable.GROUP);
  }

  void addPeers(int node, OfflineNode target) throws IOException {
    for (var group : groups) {
      for (var peer : peersOn(node, group)) {
        var content =
            isPlacementGroup(group)
                ? NewGroup.contentOf(
                    target.system(),
                    new PlacementStateMachine(),
                    new PlacementStateMachine.State(Optional.of(table)))
                : NewGroup.contentOf(
                    target.system(), new ReplicaStateMachine(), NewStore.fenceOf(group.id()));
        target.addFounder(group, peer, FIRST_ENTRY, content);
      }
    }
  }

  /**
   * Reads the backup once, and writes each key to all replicas of its group.
   *
   * @param progress gets the size of each page
   */
  void fillStores(BackupDirectory backup, LongConsumer progress) {
    OptionalDependency.ROCKSDB.requireFor("Entities");
    var stores = new ArrayList<NewStore>();
    try {
      for (var node = 0; node < directories.size(); node++) {
        var store = new NewStore(directories.get(node));
        stores.add(store);
        for (var group : groups) {
          if (!isPlacementGroup(group)) {
            peersOn(node, group).forEach(peer -> store.addReplica(group.name(), peer, group.id()));
          }
        }
      }
      copy(
          backup,
          (group, changes) ->
              stores.forEach(store -> store.write(Placement.groupName(group), changes)),
          progress);
      stores.forEach(NewStore::flush);
    } finally {
      stores.forEach(NewStore::close);
    }
  }

  private void copy(
      BackupDirectory backup, BiConsumer<Integer, Mutations> target, LongConsumer progress) {
    var regrouping = new Regrouping(plan.groups(), target);
    for (var group : IntStream.range(0, plan.backup().entityGroups()).toArray()) {
      backup.readPages(
          group,
          page -> {
            if (plan.keepsOffsets()) {
              target.accept(group, page);
            } else {
              regrouping.add(page);
            }
            progress.accept(Integer.BYTES + page.size());
          });
      regrouping.endOldGroup();
    }
    if (!plan.keepsOffsets()) {
      regrouping.finish(System.currentTimeMillis());
    }
  }
}
