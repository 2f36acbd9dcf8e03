package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Creates the exceptions for failed operations on snapshot files and their directory. */
final class SnapshotErrors {
  private SnapshotErrors() {}

  static SnapshotException damaged(Path file, String reason) {
    return new SnapshotException(
        "the snapshot [" + file + "] " + reason + ". Restore an intact copy, or replace the peer");
  }

  static SnapshotException unsupportedVersion(Path file, int version) {
    return new SnapshotException(
        "the snapshot ["
            + file
            + "] has the format version "
            + version
            + ", but this peer supports version "
            + SnapshotFileFormat.VERSION
            + ". If a newer version of Pekko Raft wrote the snapshot, use that version. Otherwise"
            + " the snapshot is damaged. Restore an intact copy");
  }

  static SnapshotException unreadable(Path file, IOException cause) {
    return new SnapshotException(
        "the snapshot ["
            + file
            + "] can't be read: "
            + cause
            + ". Check the disk and the permissions of the file",
        cause);
  }

  static SnapshotException receivedContentMismatch(Path file, String reason) {
    return new SnapshotException(
        "the received snapshot ["
            + file
            + "] "
            + reason
            + ". It was deleted, so that it can be sent again");
  }

  static SnapshotException unwritable(Path file, IOException cause) {
    return new SnapshotException(
        "the snapshot ["
            + file
            + "] can't be written: "
            + cause
            + " ("
            + freeBytes(file)
            + " bytes are free). Earlier snapshots are not affected. Free up space if the disk is"
            + " full; otherwise check the disk and the permissions of the directory",
        cause);
  }

  private static String freeBytes(Path file) {
    try {
      return Long.toString(Files.getFileStore(file.toAbsolutePath().getParent()).getUsableSpace());
    } catch (IOException e) {
      return "an unknown number of";
    }
  }

  static SnapshotException missing(Path directory, SnapshotId id) {
    return new SnapshotException(
        "there is no snapshot "
            + id
            + " in ["
            + directory
            + "]. If the journal refers to that snapshot, the snapshot directory and the journal do"
            + " not belong together: correct pekko-raft.snapshots.dir, or replace the peer");
  }

  static SnapshotException inUse(Path directory) {
    return new SnapshotException(
        "the directory ["
            + directory
            + "] is in use by another process or another peer. Each peer needs a directory of its"
            + " own");
  }

  static SnapshotException unusableDirectory(Path directory, IOException cause) {
    return new SnapshotException(
        "the directory ["
            + directory
            + "] can't be used: "
            + cause
            + ". Check the disk and the permissions of the directory",
        cause);
  }
}
