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
 * The file in which a {@link GroupDeletion} records its progress on this node. A {@code
 * GroupDeletion} deletes all data of one Raft group from the node. While the deletion is
 * unfinished, the file prevents the group's peers from starting. Afterwards the file remains, and
 * provides the {@link DeletedGroup} to a new group with the same name.
 *
 * <p>The methods block, and throw an {@link UncheckedIOException} if the disk fails.
 */
record DeletionMarker(String group, ChecksummedFile file) {
  private static final String BEGUN = "begun ";
  private static final String FINISHED = "finished ";

  /**
   * Returns the deletion marker of a group. The file is named {@code <group>@deleted} and is stored
   * in the snapshot directory, next to the group's snapshots. Its name cannot collide with a
   * group's name, because group names never contain an at sign.
   */
  static DeletionMarker of(String group, PeerSettings settings) {
    var path = Path.of(settings.snapshots().directory(), group + "@deleted").toAbsolutePath();
    return new DeletionMarker(group, new ChecksummedFile(path));
  }

  /**
   * The information about a deleted group that a new group with the same name needs. The new group
   * must ignore the remaining peers of the deleted group. It must also start above the deleted
   * group's terms and log indexes, because applications may use these numbers as fencing tokens.
   *
   * @param id the id of the deleted group, whose peers may still run on other nodes. It is {@link
   *     GroupId#NONE} if the id is unknown, or if the group is assumed to have run entirely within
   *     this JVM
   * @param highestNumber the highest term or log index of the deleted group that was found on this
   *     node. It is 0 in a file that version 0.3.0 wrote
   */
  record DeletedGroup(GroupId id, long highestNumber) {}

  /**
   * Returns the recorded information about the deleted group, or empty if this node has no record
   * of a deletion of a group with this name.
   */
  Optional<DeletedGroup> deletedGroup() {
    return read().map(DeletionMarker::parse);
  }

  /**
   * Checks that the file records no unfinished deletion of the group.
   *
   * @throws IllegalStateException if the file records a deletion that has started but not finished,
   *     so that part of the group's data may be missing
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
      // Treat an inaccessible directory like a missing file. The problem is still reported, because
      // the peer keeps its snapshots below the same directory and fails to access them later.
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
