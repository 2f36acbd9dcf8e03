package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.NewStore;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import io.pekkoraft.testkit.SimulatedFiles;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A backup that is built from keys and batches that a test provides for each event group. The keys
 * are stored in the files of simulated databases, so no running node is needed.
 */
public final class ModelBackup implements BackupContent {

  private final List<BackupManifest.EventGroup> groups = new ArrayList<>();
  private final PendingFiles files = new PendingFiles();

  public List<String> silentNodes = List.of();

  /**
   * @param checkpoint the position of {@code keys}
   * @param later the batches from there to {@code end}
   */
  public record Group(
      BatchPosition checkpoint, Mutations keys, List<Mutations> later, BatchPosition end) {

    public Group(BatchPosition position, Mutations keys) {
      this(position, keys, List.of(), position);
    }
  }

  public ModelBackup(Instant time, List<Group> sources) {
    var contents = new LinkedHashMap<String, Bytes>();
    for (var source : sources) {
      var number = groups.size();
      contents.put(
          BackupManifest.batchesOf(number), SavedEventGroups.encodeBatches(source.later()));
      var disk = new SimulatedFiles();
      var directory = Path.of("/source");
      Optional<Instant> mark;
      try (var store = new NewStore(disk, directory)) {
        store.write(source.keys(), source.checkpoint());
        store.flush();
        mark = store.stored().erasureMark();
      }
      var stored = new ArrayList<BackupManifest.CheckpointFile>();
      for (var name : disk.list(directory)) {
        var content = disk.read(directory.resolve(name), 0, Integer.MAX_VALUE);
        var file = StoredFile.of(name, content.toArray());
        stored.add(SavedEventGroups.describe(file));
        contents.put(BackupManifest.fileOf(number, name), content);
      }
      groups.add(
          new BackupManifest.EventGroup(
              SavedEventGroups.describe(source.end()), stored, Optional.empty(), mark));
    }
    var format = FormatVersions.SUPPORTED.newest();
    files.add(
        new BackupManifest(
            format,
            "",
            time.toString(),
            groups,
            0,
            false,
            List.of(),
            List.of(),
            List.of(),
            Map.of(),
            Optional.empty()));
    contents.forEach((name, content) -> add(files, name, content));
  }

  /** A backup of machine groups, whose snapshots have one byte. */
  public static BackupFiles ofMachines(Instant time, List<String> names, List<String> missing) {
    return ofMachines(time, names, missing, Map.of());
  }

  /** Like the method above, with the folders that have the snapshots of the unchanged groups. */
  public static BackupFiles ofMachines(
      Instant time, List<String> names, List<String> missing, Map<String, String> unchanged) {
    var groups = names.stream().map(it -> new BackupManifest.MachineGroup(it, 1, 1, 1)).toList();
    var format = FormatVersions.SUPPORTED.newest();
    var files = new PendingFiles();
    files.add(
        new BackupManifest(
            format,
            "",
            time.toString(),
            List.of(),
            0,
            false,
            List.of(),
            groups,
            Stream.concat(missing.stream(), unchanged.keySet().stream()).toList(),
            unchanged,
            Optional.empty()));
    groups.forEach(it -> add(files, it.file(), Bytes.wrap(new byte[1])));
    return files;
  }

  private static void add(PendingFiles files, String name, Bytes content) {
    files.addLocal(name, offset -> offset == 0 ? content : Bytes.EMPTY);
  }

  @Override
  public List<String> files() {
    return files.files();
  }

  @Override
  public CompletableFuture<Bytes> next(String file) {
    return files.next(file);
  }

  @Override
  public List<String> silentNodes() {
    return silentNodes;
  }

  @Override
  public void stored(BackupInfo backup) {}

  @Override
  public void close() {}
}
