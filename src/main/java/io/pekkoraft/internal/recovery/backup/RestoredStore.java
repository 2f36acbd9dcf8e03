package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.rocksdb.RocksDbDependency;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/** Fills the event groups of a new cluster in all its data directories. Blocks. */
final class RestoredStore {

  private static final long MEMORY_BYTES = 64 << 20;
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
   * Reads the backup once, and copies each group to all its replicas.
   *
   * @param progress gets the size of each read
   */
  void fillStores(BackupDirectory backup, LongConsumer progress) {
    var inBackup = backup.positions().size();
    if (inBackup == 0) { // A cluster without the journal gets one, with empty groups.
      withGroups(
          cluster.shape().groups(), 0, (staged, groups) -> numbers().forEach(staged::create));
      return;
    }
    withGroups(
        inBackup,
        0,
        (staged, groups) ->
            IntStream.range(0, inBackup).forEach(group -> groups.fill(backup, group, progress)));
  }

  /** Like the other method, for a base and its increments, from the last note on. */
  void fillStores(Increments increments, RestoreProgress notes, LongConsumer progress) {
    var inBase = increments.groups();
    withGroups(
        inBase,
        increments.highestOffset(),
        (staged, groups) -> {
          if (notes.note().groups() == inBase && !numbers().allMatch(staged::has)) {
            beginAgain(increments, notes);
          }
          var first = notes.note().groups();
          progress.accept(
              IntStream.range(0, first).mapToLong(increments.base()::bytesOfGroup).sum());
          increments.resume(notes.note().resumeToken(), progress);
          try {
            for (var group : IntStream.range(first, inBase).toArray()) {
              increments.readBase(base -> groups.fill(base, group, progress));
              notes.advance(group + 1, increments.resumeToken(), staged::flush);
            }
            while (increments.applyNext(groups::write, progress)) {
              notes.advance(inBase, increments.resumeToken(), staged::flush);
            }
          } finally {
            notes.save(staged::flush);
          }
        });
  }

  /**
   * An earlier run has stopped while it gave the replicas their ids, which this run draws anew. The
   * note changes last, so that no replica with a former id outlasts a further crash.
   */
  private void beginAgain(Increments increments, RestoreProgress notes) {
    try {
      for (var directory : directories) {
        DataDirectory.deleteTree(stagingIn(directory));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    notes.advance(0, increments.resumeToken(), () -> {});
    notes.save(() -> {});
  }

  private IntStream numbers() {
    return IntStream.range(0, cluster.shape().groups());
  }

  /** A resumed restore keeps this directory. */
  private static Path stagingIn(Path directory) {
    return directory.resolve(StorageEngine.DIRECTORY);
  }

  /**
   * Has the groups filled, and gives them to their peers.
   *
   * @param oldCount the number of groups in the backup
   * @param assigned an offset that the old cluster is known to have reached
   */
  private void withGroups(
      int oldCount, long assigned, BiConsumer<StagedGroups, GroupRewrite> fill) {
    RocksDbDependency.require();
    var places = new TreeMap<Integer, List<Path>>();
    for (var node = 0; node < directories.size(); node++) {
      for (var group : cluster.eventGroupsIn(ids.get(node))) {
        places
            .computeIfAbsent(group, it -> new ArrayList<>())
            .add(stagingIn(directories.get(node)));
      }
    }
    try (var files = new LocalFiles(MEMORY_BYTES);
        var staged = new StagedGroups(files, places)) {
      var scratch = directories.get(0).resolve("scratch");
      var groups = new GroupRewrite(staged, files, oldCount, cluster.shape().groups(), scratch);
      fill.accept(staged, groups);
      groups.finish();
      var nowMicros = EpochMicros.now();
      var ceiling = Math.max(assigned, staged.offsetBound(nowMicros));
      numbers().forEach(group -> staged.raiseCeiling(group, ceiling, nowMicros));
      IntStream.range(0, directories.size()).forEach(node -> adopt(node, staged));
    }
  }

  private void adopt(int node, StagedGroups staged) {
    var directory = directories.get(node);
    for (var number : cluster.eventGroupsIn(ids.get(node))) {
      var group = cluster.eventGroup(number);
      var peer = group.peersIn(ids.get(node)).get(0);
      staged.adopt(number, stagingIn(directory), directory, peer, GroupId.of(group.id()));
    }
  }
}
