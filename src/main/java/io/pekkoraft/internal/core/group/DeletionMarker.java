package io.pekkoraft.internal.core.group;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The file in which a {@link GroupDeletion} records its progress, and afterwards the {@link
 * DeletedGroup}. The methods block, and throw an {@link UncheckedIOException} if the disk fails.
 */
record DeletionMarker(String group, ChecksummedFile file) {
  private static final String BEGUN = "begun ";
  private static final String FINISHED = "finished ";

  /** The file lies beside the group's snapshots. No name of a group has an at sign. */
  static DeletionMarker of(String group, PeerSettings settings) {
    var path = Path.of(settings.snapshots().directory(), group + "@deleted").toAbsolutePath();
    return new DeletionMarker(group, new ChecksummedFile(path));
  }

  /**
   * What the next group of the same name must know.
   *
   * @param id the group that other nodes may still run; {@link GroupId#NONE} if none can
   * @param highestNumber the highest term or index that this node had of the group. It is 0 in a
   *     file of version 0.3.0
   */
  record DeletedGroup(GroupId id, long highestNumber) {}

  /** Empty if no group of this name was deleted on this node. */
  Optional<DeletedGroup> deletedGroup() {
    return read().map(DeletionMarker::parse);
  }

  /**
   * @throws IllegalStateException if a deletion has begun, so that only a part of the data is left
   */
  void requireNoUnfinishedDeletion() {
    if (read().filter(text -> text.startsWith(BEGUN)).isPresent()) {
      throw new IllegalStateException(
          "The deletion of group "
              + group
              + " has not finished on this node. Call RaftGroup.of(system, name, peers).delete(),"
              + " and spawn the group when that has completed.");
    }
  }

  void begin(DeletedGroup deleted) {
    write(BEGUN, deleted);
  }

  void finish() {
    write(FINISHED, deletedGroup().orElseThrow());
  }

  private void write(String progress, DeletedGroup deleted) {
    try {
      DataDirectory.create(file.path().getParent());
      file.write(progress + Long.toHexString(deleted.id().value()) + " " + deleted.highestNumber());
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  private static DeletedGroup parse(String text) {
    var words = text.split(" ");
    return new DeletedGroup(
        GroupId.of(Long.parseUnsignedLong(words[1], 16)),
        words.length > 2 ? Long.parseLong(words[2]) : 0);
  }

  private Optional<String> read() {
    try {
      // A peer reports an unusable directory when it first needs a snapshot.
      return Files.exists(file.path()) ? file.read() : Optional.empty();
    } catch (ChecksummedFile.Damaged e) {
      throw new UncheckedIOException(
          "The file ["
              + file.path()
              + "] is damaged. Check the disk, and remove the file. If the deletion of group "
              + group
              + " had not finished, repeat it before you spawn the group.",
          e);
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  private UncheckedIOException unusable(IOException cause) {
    return new UncheckedIOException(
        "The file [" + file.path() + "] can't be used: " + cause + ". Check the disk.", cause);
  }
}
