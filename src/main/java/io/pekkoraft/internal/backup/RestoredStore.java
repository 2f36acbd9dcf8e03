package io.pekkoraft.internal.backup;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.common.util.EpochMicros;
import io.pekkoraft.internal.common.util.OptionalDependency;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.NewStore;
import io.pekkoraft.internal.eventstore.replica.TableLoader;
import io.pekkoraft.internal.eventstore.rocksdb.LocalFiles;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.internal.eventstore.schema.TimeMark;
import io.pekkoraft.internal.eventstore.schema.WriterHandover;
import io.pekkoraft.internal.placement.Placement;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Fills the event groups of a new cluster in all its data directories. Blocks. */
final class RestoredStore {
  private final NewCluster cluster;
  private final List<String> ids;
  private final List<Path> directories;

  /**
   * @param ids of the directories, in the same order
   */
  RestoredStore(NewCluster cluster, List<String> ids, List<Path> directories) {
    this.cluster = cluster;
    this.ids = ids;
    this.directories = directories;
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
          for (var group : IntStream.range(0, cluster.shape().groups()).toArray()) {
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
          Runnable flush = () -> all(stores).forEach(NewStore::flush);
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
  private static void load(
      Map<String, List<NewStore>> stores, Consumer<BiConsumer<Integer, Mutations>> file) {
    try (var loader = new TableLoader(stores::get, TableLoader.TABLE_BYTES)) {
      file.accept((group, page) -> loader.add(Placement.groupName(group), page));
      loader.finish();
    }
  }

  private static void write(Map<String, List<NewStore>> stores, int group, Mutations changes) {
    stores.get(Placement.groupName(group)).forEach(store -> store.write(changes));
  }

  private static Stream<NewStore> all(Map<String, List<NewStore>> stores) {
    return stores.values().stream().flatMap(List::stream);
  }

  /**
   * @param assigned an offset that the old cluster is known to have reached
   */
  private void withStores(long assigned, Consumer<Map<String, List<NewStore>>> filler) {
    OptionalDependency.ROCKSDB.requireFor("The replicas of the event store");
    var stores = new TreeMap<String, List<NewStore>>();
    var adoptions = new ArrayList<Runnable>();
    var files = new LocalFiles(64 << 20);
    try {
      for (var node = 0; node < directories.size(); node++) {
        var directory = directories.get(node);
        for (var number : cluster.eventGroupsIn(ids.get(node))) {
          var name = Placement.groupName(number);
          var group = cluster.eventGroup(number);
          var peer = group.peersIn(ids.get(node)).get(0);
          var store = new NewStore(files, directory.resolve(StorageEngine.DIRECTORY).resolve(name));
          stores.computeIfAbsent(name, absent -> new ArrayList<>()).add(store);
          adoptions.add(() -> store.adoptAs(directory, name, peer, GroupId.of(group.id())));
        }
      }
      filler.accept(stores);
      raiseCeilings(stores, assigned);
      adoptions.forEach(Runnable::run);
    } finally {
      all(stores).forEach(NewStore::close);
      files.close();
    }
  }

  /**
   * Makes the new cluster assign higher offsets than the old one can have reached, also after the
   * backup. Otherwise a projection that resumes from an old offset would skip new events. The clock
   * alone does not ensure that, because offsets may be ahead of it.
   */
  private void raiseCeilings(Map<String, List<NewStore>> stores, long assigned) {
    var highest =
        all(stores)
            .map(store -> store.read(WriterHandover::read))
            .mapToLong(it -> Math.max(it.lastOffset(), it.ceiling()))
            .reduce(assigned, Math::max);
    long discarded =
        all(stores)
            .map(store -> store.read(TimeMark::readLast))
            .flatMap(Optional::stream)
            .max(Comparator.comparingLong(TimeMark::last))
            .map(mark -> mark.boundAt(EpochMicros.now()))
            .orElse(0L);
    var ceiling = WriterHandover.raiseCeiling(Math.max(highest, discarded));
    all(stores).forEach(store -> store.write(ceiling));
  }
}
