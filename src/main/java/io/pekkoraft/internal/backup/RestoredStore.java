package io.pekkoraft.internal.backup;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.backup.RestoreResult;
import io.pekkoraft.internal.common.files.FormatMarker;
import io.pekkoraft.internal.common.util.EpochMicros;
import io.pekkoraft.internal.common.util.OptionalDependency;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.NewStore;
import io.pekkoraft.internal.eventstore.replica.ReplicaStateMachine;
import io.pekkoraft.internal.eventstore.replica.TableLoader;
import io.pekkoraft.internal.eventstore.schema.TimeMark;
import io.pekkoraft.internal.eventstore.schema.WriterHandover;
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
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * Places the event groups and machine groups of a new cluster on its data directories, and fills
 * them. Blocks.
 */
final class RestoredStore {
  private static final LogPosition FIRST_ENTRY = new LogPosition(Term.of(1), LogIndex.of(1));

  private static final int DEFAULT_CAPACITY = 100;

  private final RestoreResult plan;
  private final List<Path> directories;
  private final PlacementTable table;

  /** The peer that each directory has of the groups that are placed there. */
  private final List<PeerId> peerOfNode = new ArrayList<>();

  private final List<NewGroup> groups = new ArrayList<>();
  private final Map<NewGroup, RestoredSnapshot> machineGroups = new LinkedHashMap<>();

  /** Without a cluster there is one directory. */
  RestoredStore(
      RestoreResult plan,
      int formatVersion,
      List<Path> directories,
      List<RestoredSnapshot> machines) {
    this.plan = plan;
    this.directories = directories;
    if (plan.cluster()) {
      this.table = placeOnDataDirs(formatVersion);
    } else {
      var local = LocalPlacement.firstTable(plan.groups()).withFormatVersion(formatVersion);
      for (var name : plan.machineGroups().keySet()) {
        local = local.withMachine(name, PlacementTable.MachineState.SERVING);
      }
      this.table = local;
      FormatMarker.claim(directories.get(0), FormatMarker.Mode.ONE_JVM);
      peerOfNode.add(LocalPlacement.PEER);
    }
    table.groups().keySet().stream()
        .filter(name -> !table.isMachineGroup(name))
        .forEach(name -> groups.add(newGroup(name)));
    machines.forEach(snapshot -> machineGroups.put(newGroup(snapshot.group()), snapshot));
  }

  private NewGroup newGroup(String name) {
    return NewGroup.of(
        name,
        plan.cluster()
            ? table.groups().get(name).stream().map(PlacementTable::peerOn).toList()
            : peerOfNode);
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
    for (var name : plan.machineGroups().keySet()) {
      placed = PlacementRules.withRestoredMachine(placed, name);
    }
    for (var store : files) {
      store.save(new PlacementStorage.Saved(placed, new TreeSet<>()));
      peerOfNode.add(PlacementTable.peerOn(placed.dataDirNumberOf(store.id()).orElseThrow()));
    }
    return placed;
  }

  private boolean isOn(int node, NewGroup group) {
    return group.founders().contains(peerOfNode.get(node));
  }

  private static boolean isPlacementGroup(NewGroup group) {
    return group.name().equals(PlacementTable.GROUP);
  }

  /** Writes the logs and checkpoints of all peers. It may run while the stores are filled. */
  void addPeers() {
    for (var node = 0; node < directories.size(); node++) {
      try (var target = new OfflineNode(directories.get(node))) {
        addPeers(node, target);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void addPeers(int node, OfflineNode target) throws IOException {
    for (var group : groups) {
      if (isOn(node, group)) {
        var content =
            isPlacementGroup(group)
                ? NewGroup.contentOf(
                    target.system(),
                    new PlacementStateMachine(),
                    new PlacementStateMachine.State(Optional.of(table)))
                : NewGroup.contentOf(
                    target.system(), new ReplicaStateMachine(), NewStore.fenceOf(group.id()));
        target.addFounder(group, peerOfNode.get(node), FIRST_ENTRY, content);
      }
    }
    for (var group : machineGroups.keySet()) {
      if (isOn(node, group)) {
        machineGroups.get(group).addFounder(target, group, peerOfNode.get(node));
      }
    }
  }

  /**
   * Reads the backup once, and writes each key to all replicas of its group.
   *
   * @param progress gets the size of each page
   */
  void fillStores(BackupDirectory backup, LongConsumer progress) {
    withStores(
        0,
        stores -> {
          for (var group : IntStream.range(0, plan.backup().eventGroups()).toArray()) {
            load(
                stores,
                target -> backup.readPages(group, page -> target.accept(group, page), progress));
          }
        });
  }

  /** Like the other method, for a base and its increments, from the last note on. */
  void fillStores(Increments increments, RestoreProgress notes, LongConsumer progress) {
    var first = notes.note().groups();
    var inBase = increments.base().info().eventGroups();
    progress.accept(IntStream.range(0, first).mapToLong(increments.base()::bytesOfGroup).sum());
    increments.resume(notes.note().resumeToken(), progress);
    withStores(
        increments.highestOffset(),
        stores -> {
          Runnable flush = () -> stores.forEach(NewStore::flush);
          try {
            for (var group : IntStream.range(first, inBase).toArray()) {
              load(stores, target -> increments.readPages(group, target, progress));
              notes.advance(group + 1, increments.resumeToken(), flush);
            }
            while (increments.applyNext(
                (group, changes) -> write(stores, group, changes), progress)) {
              notes.advance(inBase, increments.resumeToken(), flush);
            }
          } finally {
            notes.save(flush);
          }
        });
  }

  /**
   * Makes the keys of one file durable.
   *
   * @param file passes on each page with its group's index, which is its number in the new cluster
   */
  private static void load(List<NewStore> stores, Consumer<BiConsumer<Integer, Mutations>> file) {
    try (var loader = new TableLoader(stores, TableLoader.TABLE_BYTES)) {
      file.accept((group, page) -> loader.add(Placement.groupName(group), page));
      loader.finish();
    }
  }

  private static void write(List<NewStore> stores, int group, Mutations changes) {
    stores.forEach(store -> store.write(Placement.groupName(group), changes));
  }

  /**
   * @param assigned an offset that the old cluster is known to have reached
   */
  private void withStores(long assigned, Consumer<List<NewStore>> filler) {
    OptionalDependency.ROCKSDB.requireFor("The replicas of the event store");
    var stores = new ArrayList<NewStore>();
    try {
      for (var node = 0; node < directories.size(); node++) {
        var store = new NewStore(directories.get(node));
        stores.add(store);
        for (var group : groups) {
          if (!isPlacementGroup(group) && isOn(node, group)) {
            store.addReplica(group.name(), groups.indexOf(group), peerOfNode.get(node), group.id());
          }
        }
      }
      filler.accept(stores);
      raiseCeilings(stores, assigned);
      stores.forEach(NewStore::flush);
    } finally {
      stores.forEach(NewStore::close);
    }
  }

  /**
   * Makes the new cluster assign higher offsets than the old one can have reached, also after the
   * backup. Otherwise a projection that resumes from an old offset would skip new events. The clock
   * alone does not ensure that, because offsets may be ahead of it.
   */
  private void raiseCeilings(List<NewStore> stores, long assigned) {
    var highest =
        stores.stream()
            .flatMap(store -> store.readAll(WriterHandover::read).stream())
            .mapToLong(it -> Math.max(it.lastOffset(), it.ceiling()))
            .reduce(assigned, Math::max);
    long discarded =
        stores.stream()
            .flatMap(store -> store.readAll(TimeMark::readLast).stream())
            .flatMap(Optional::stream)
            .max(Comparator.comparingLong(TimeMark::last))
            .map(mark -> mark.boundAt(EpochMicros.now()))
            .orElse(0L);
    var ceiling = WriterHandover.raiseCeiling(Math.max(highest, discarded));
    for (var store : stores) {
      groups.forEach(group -> store.write(group.name(), ceiling));
    }
  }
}
