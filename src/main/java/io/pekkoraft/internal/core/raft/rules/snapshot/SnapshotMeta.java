package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;

/**
 * The metadata of a snapshot (§7).
 *
 * @param position the term and index of the last entry that the snapshot includes
 * @param configuration the group's id and its configuration as of that entry, in serialized form
 * @param length the size of the snapshot's content, in bytes
 * @param checksum the CRC-32C of the whole content
 */
public record SnapshotMeta(LogPosition position, Bytes configuration, long length, int checksum) {
  public SnapshotMeta {
    if (length < 0) {
      throw new IllegalArgumentException("length must not be negative, but was " + length);
    }
  }

  public SnapshotId id() {
    return new SnapshotId(position, checksum);
  }

  @Override
  public String toString() {
    return id() + " (" + length + " bytes)";
  }
}
