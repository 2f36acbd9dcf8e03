package io.pekkoraft.internal.store.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The manifest of a checkpoint: the files of one replica's database after one batch. Bulk data
 * moves only in this form, to refill or move a replica, and into a backup.
 *
 * <p>A checkpoint and its replica go on to have files of equal name with other content, and RocksDB
 * opens a table with a flipped bit. So a reader must compare the checksum of each file.
 *
 * @param group the name of the group
 * @param peer the peer that holds the checkpoint
 * @param id unique among the checkpoints of that peer
 * @param replica the record in the files
 * @param files all that are needed to open the database
 */
public record Checkpoint(
    String group,
    PeerId peer,
    long id,
    Purpose purpose,
    StoredReplica replica,
    List<StoredFile> files) {

  /** The name of the file that holds a manifest, beside the files that it lists. */
  private static final String MANIFEST = "checkpoint";

  public enum Purpose {
    /** It survives a restart of its holder, because the receiver goes on where it was. */
    COPY,

    /** It ends with the process of its holder. */
    BACKUP
  }

  public BatchPosition position() {
    return replica.position();
  }

  /** The size of all files. */
  public long bytes() {
    return files.stream().mapToLong(StoredFile::size).sum();
  }

  public Optional<StoredFile> file(String name) {
    return files.stream().filter(file -> file.name().equals(name)).findFirst();
  }

  void writeTo(StoreFiles disk, Path directory) {
    disk.writeChecked(directory.resolve(MANIFEST), RaftCbor.write(this));
  }

  /** Empty if the manifest is missing or damaged, which makes the directory useless. */
  static Optional<Checkpoint> readFrom(StoreFiles disk, Path directory) {
    try {
      return disk.readChecked(directory.resolve(MANIFEST))
          .map(content -> RaftCbor.read(Bytes.wrap(content), Checkpoint.class));
    } catch (StorageEngine.Damaged e) {
      return Optional.empty();
    }
  }

  static boolean isManifest(String fileName) {
    return fileName.equals(MANIFEST);
  }

  /** Durably deletes a directory. The manifest goes first, so that a crash leaves no valid one. */
  static void deleteDirectory(StoreFiles disk, Path directory) {
    if (!disk.list(directory).isEmpty()) {
      disk.delete(directory.resolve(MANIFEST));
      disk.sync(directory);
    }
    disk.delete(directory);
    disk.sync(directory.getParent());
  }
}
