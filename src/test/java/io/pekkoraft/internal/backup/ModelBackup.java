package io.pekkoraft.internal.backup;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.FormatVersions;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.CompressedPage;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A backup, and views, of event groups whose keys a test provides. */
public final class ModelBackup implements BackupContent, GroupViews {

  private final List<BatchPosition> positions;
  private final List<Mutations> keys;
  private final PendingFiles files = new PendingFiles();

  /**
   * @param keys all puts of each group, in ascending order
   */
  public ModelBackup(Instant time, List<BatchPosition> positions, List<Mutations> keys) {
    this.positions = positions;
    this.keys = keys;
    var table = new BackupManifest.CheckpointFile("pages.sst", 0);
    var groups =
        positions.stream()
            .map(
                it ->
                    new BackupManifest.EventGroup(
                        it, List.of(table), Optional.empty(), Optional.empty()))
            .toList();
    var format = FormatVersions.SUPPORTED.newest();
    files.add(
        new BackupManifest(
            format, "", time.toString(), groups, 0, false, List.of(), List.of(), List.of()));
    for (var group = 0; group < keys.size(); group++) {
      var content = EventGroupFiles.encode(CompressedPage.of(keys.get(group)));
      files.addLocal(BackupManifest.batchesOf(group), offset -> Bytes.EMPTY);
      files.addLocal(
          BackupManifest.fileOf(group, table), offset -> offset == 0 ? content : Bytes.EMPTY);
    }
  }

  /** A backup of machine groups, whose snapshots have one byte. */
  public static BackupFiles ofMachines(Instant time, List<String> names, List<String> missing) {
    var groups = names.stream().map(it -> new BackupManifest.MachineGroup(it, 1, 1, 1)).toList();
    var format = FormatVersions.SUPPORTED.newest();
    var files = new PendingFiles();
    files.add(
        new BackupManifest(
            format, "", time.toString(), List.of(), 0, false, List.of(), groups, missing));
    groups.forEach(it -> add(files, it.file(), Bytes.wrap(new byte[1])));
    return files;
  }

  private static void add(PendingFiles files, String name, Bytes content) {
    files.addLocal(name, offset -> offset == 0 ? content : Bytes.EMPTY);
  }

  @Override
  public List<BatchPosition> positions() {
    return positions;
  }

  @Override
  public void readPages(int group, Consumer<Mutations> pages) {
    pages.accept(keys.get(group));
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
  public void stored(BackupInfo backup) {}

  @Override
  public void close() {}
}
