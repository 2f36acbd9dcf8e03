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
 * The manifest of a checkpoint. A checkpoint consists of the files of one replica's database as of
 * one batch (an atomic, numbered set of puts and deletes). Checkpoints are used to transfer a whole
 * database, both to copy a replica to another node and to make a backup.
 *
 * <p>Whoever reads a checkpoint must verify the checksum of each file, for two reasons. First, a
 * file's name does not identify its content: two checkpoints can have different files with the same
 * name. Second, RocksDB can open a table file without noticing a flipped bit.
 *
 * @param group the name of the Raft group to which the replica belongs
 * @param peer the peer whose replica holds the checkpoint
 * @param id an id that is unique among the checkpoints of that peer
 * @param replica the replica's metadata record in the checkpoint's files, which identifies the last
 *     included batch
 * @param files all files that are needed to open the database
 */
public record Checkpoint(
    String group,
    PeerId peer,
    long id,
    Purpose purpose,
    StoredReplica replica,
    List<StoredFile> files) {

  /**
   * The name of the file in which a manifest is stored, in the same directory as the files that it
   * lists.
   */
  private static final String MANIFEST = "checkpoint";

  public enum Purpose {
    /**
     * The checkpoint is the source for copying a replica to another node. It survives a restart of
     * the node that holds it, so that the receiver can resume the transfer.
     */
    COPY,

    /**
     * The checkpoint is the source for a backup. It does not survive a restart of the node that
     * holds it.
     */
    BACKUP
  }

  public BatchPosition position() {
    return replica.position();
  }

  /** Returns the total size of the checkpoint's files, in bytes. */
  public long bytes() {
    return files.stream().mapToLong(StoredFile::size).sum();
  }

  public Optional<StoredFile> file(String name) {
    return files.stream().filter(file -> file.name().equals(name)).findFirst();
  }

  void writeTo(StoreFiles disk, Path directory) {
    disk.writeChecked(directory.resolve(MANIFEST), RaftCbor.write(this));
  }

  /**
   * Reads the manifest in a directory. Returns empty if the manifest is missing or corrupt, in
   * which case the other files in the directory are unusable.
   */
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

  /**
   * Durably deletes the directory of a checkpoint, or of an {@link UnfinishedCopy} that receives a
   * checkpoint from another node. The manifest is deleted first, so that a crash cannot leave a
   * valid manifest in a partly deleted directory.
   */
  static void deleteDirectory(StoreFiles disk, Path directory) {
    if (!disk.list(directory).isEmpty()) {
      disk.delete(directory.resolve(MANIFEST));
      disk.sync(directory);
    }
    disk.delete(directory);
    disk.sync(directory.getParent());
  }
}
