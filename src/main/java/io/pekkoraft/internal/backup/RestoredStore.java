package io.pekkoraft.internal.backup;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.common.util.EpochMicros;
import io.pekkoraft.internal.common.util.OptionalDependency;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.NewStore;
import io.pekkoraft.internal.eventstore.replica.TableLoader;
import io.pekkoraft.internal.eventstore.schema.TimeMark;
import io.pekkoraft.internal.eventstore.schema.WriterHandover;
import io.pekkoraft.internal.placement.Placement;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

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
        for (var number : cluster.eventGroupsIn(ids.get(node))) {
          var group = cluster.eventGroup(number);
          var peer = group.peersIn(ids.get(node)).get(0);
          store.addReplica(Placement.groupName(number), number, peer, GroupId.of(group.id()));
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
      cluster.groups().keySet().forEach(group -> store.write(group, ceiling));
    }
  }
}
