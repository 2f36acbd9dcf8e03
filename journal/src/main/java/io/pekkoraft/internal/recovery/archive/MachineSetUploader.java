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
 * Uploads snapshot sets to the backup archive for the {@link MachineSnapshotTask}. A set contains
 * snapshots of the machine groups, which are the Raft groups that {@code ClusterRaft} runs (see
 * {@link ArchivedMachines}). Each set is stored in its own numbered folder, and starts with a
 * manifest that lists its files. The folders belong to an {@link ArchiveGeneration}, a period in
 * which a single node writes the archive.
 *
 * <p>The archive's contents do not reliably show which folder is unused: an upload that has timed
 * out may still arrive, and the archive looks empty while its file system is not mounted. In both
 * cases two sets could end up in the same folder, and one set would corrupt the other. This class
 * therefore counts the sets itself, which is possible because no other node writes to the
 * generation.
 *
 * <p>A reader finds the sets by probing for their numbered manifests, so a long run of missing
 * numbers would hide the later sets. After a failed upload, this class therefore stores the
 * manifest of the failed set before it uses the next number. If the original upload of the manifest
 * still arrives, it does no harm, because the content is the same.
 *
 * <p>The methods block, and throw a {@link BackupException} on failure. This class is not
 * thread-safe.
 */
final class MachineSetUploader {
  private final Archive archive;

  /**
   * The archive generation (a period in which one node writes the archive) to which {@link #number}
   * refers. Empty before the first upload. The count is initialized from the archive only at the
   * first upload in each generation.
   */
  private Optional<ArchiveGeneration> countedIn = Optional.empty();

  /** The number of the last set whose upload has started. */
  private long number;

  /**
   * The manifest of the last set whose upload has started. Cleared when that set has been uploaded
   * and read back successfully.
   */
  private Optional<byte[]> unconfirmedManifest = Optional.empty();

  MachineSetUploader(Archive archive) {
    this.archive = archive;
  }

  /**
   * Uploads a set, reads it back to verify its checksums, and returns its folder.
   *
   * @param latest the catalog of the archive's newest segment. A segment is one upload of the event
   *     store's writes. The set records the number of the newest segment, so that a restore can
   *     order the set relative to the segments. The catalog must be obtained after the snapshots
   *     were taken, so that the set does not appear older than it is
   * @param files the files of the set; see {@link
   *     io.pekkoraft.internal.recovery.backup.MachineCopies#files}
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

  /**
   * Throws if the marker object, whose creation started the archive generation, is missing. This
   * detects a missing mount, in which case uploads may still succeed, but write their files to the
   * disk underneath the mount point.
   */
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
