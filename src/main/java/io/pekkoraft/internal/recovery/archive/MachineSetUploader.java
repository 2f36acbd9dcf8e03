package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.BackupFiles;
import io.pekkoraft.internal.recovery.backup.BackupUpload;
import java.io.ByteArrayOutputStream;
import java.util.Optional;
import java.util.function.IntConsumer;

/**
 * Uploads the sets of the {@link ArchivedMachines}, each into a folder of its own.
 *
 * <p>The archive can't tell which folder is unused. An upload that has timed out may still arrive,
 * and a missing mount looks empty. In both cases two sets would share a folder, and one would
 * damage the other. So this class counts the sets itself, which is possible because only one node
 * writes a generation.
 *
 * <p>A reader finds the sets by asking for their numbered manifests, so a long gap would hide the
 * later sets. After a failed upload, this class therefore stores the manifest of that set before it
 * uses the next number. The content is the same, so a late copy does no harm.
 *
 * <p>The methods block, and throw a {@link BackupException}. Not thread-safe.
 */
final class MachineSetUploader {
  private final Archive archive;

  /** The generation in which {@link #number} counts. */
  private Optional<ArchiveGeneration> countedIn = Optional.empty();

  /** The number of the last set that has begun. */
  private long number;

  /** The manifest of that set, until it is known to be in the archive. */
  private Optional<byte[]> unconfirmedManifest = Optional.empty();

  MachineSetUploader(Archive archive) {
    this.archive = archive;
  }

  /**
   * Uploads a set, reads it back, and returns its folder.
   *
   * @param latest the newest catalog after the snapshots were taken
   * @param files see {@link io.pekkoraft.internal.recovery.backup.MachineCopies#files}
   */
  String store(ArchiveCatalog latest, BackupFiles files, IntConsumer throttle) {
    var generation = latest.generation();
    if (!countedIn.equals(Optional.of(generation))) {
      number = new ArchivedMachines(archive).lastBegun(generation);
      countedIn = Optional.of(generation);
      unconfirmedManifest = Optional.empty();
    }
    unconfirmedManifest.ifPresent(manifest -> storeAgain(generation, manifest));

    var manifest = manifestOf(files);
    var folder = generation.machines(++number);
    unconfirmedManifest = Optional.of(manifest);
    try (var upload = new BackupUpload(archive.store(), folder)) {
      upload.put(BackupDirectory.MANIFEST, manifest);
      files.files().stream().skip(1).forEach(file -> upload.put(file, files, throttle));
      upload.put(ArchivedMachines.SEGMENT, RecordJson.write(latest.end().segment()));
      upload.finish();
    }
    requireMounted(generation);
    new BackupDirectory(archive.store(), folder).verifyFiles(size -> throttle.accept((int) size));
    unconfirmedManifest = Optional.empty();
    return folder;
  }

  private void storeAgain(ArchiveGeneration generation, byte[] manifest) {
    var name = generation.machines(number) + BackupDirectory.MANIFEST;
    requireMounted(generation);
    if (!archive.has(name)) {
      archive.store().put(name, manifest);
    }
  }

  /** Without the mount, uploads succeed, but their files go to the disk under the mount point. */
  private void requireMounted(ArchiveGeneration generation) {
    if (!archive.has(generation)) {
      throw new BackupException(
          BackupException.Reason.FAILED,
          "The archive in [" + archive.store() + "] has vanished. Check its mount or bucket.");
    }
  }

  private static byte[] manifestOf(BackupFiles files) {
    var content = new ByteArrayOutputStream();
    var chunk = CompletionStages.await(files.next(BackupDirectory.MANIFEST));
    for (; chunk.size() > 0; chunk = CompletionStages.await(files.next(BackupDirectory.MANIFEST))) {
      content.write(chunk.array(), chunk.offset(), chunk.size());
    }
    return content.toByteArray();
  }
}
