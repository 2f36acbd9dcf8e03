package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.internal.core.common.util.Bytes;

/**
 * A part of a snapshot that a leader sends to a follower (InstallSnapshot, Figure 13 of the Raft
 * paper). A chunk without content is a <em>probe</em>, which asks the follower how much of the
 * snapshot it has received.
 *
 * @param round a counter that increases whenever the leader resumes the transfer after a missing
 *     chunk or schedules a new probe. The reply repeats the round, so that the leader can recognize
 *     outdated replies
 * @param offset the offset of {@code content} in the snapshot, in bytes
 * @param checksum the CRC-32C of {@code content}
 */
public record SnapshotChunk(
    SnapshotTransfer transfer,
    SnapshotMeta meta,
    long round,
    long offset,
    Bytes content,
    int checksum) {

  public static SnapshotChunk of(
      SnapshotMeta meta, SnapshotSender.ChunkRange range, Bytes content) {
    if (content.size() != range.size()) {
      throw new IllegalArgumentException(
          "Expected "
              + range.size()
              + " bytes of content for "
              + range
              + ", but got "
              + content.size()
              + ".");
    }
    return new SnapshotChunk(
        range.transfer(), meta, range.round(), range.offset(), content, Checksum.of(content));
  }

  boolean isProbe() {
    return content.size() == 0;
  }

  boolean isValid() {
    return offset >= 0
        && offset <= meta.length() - content.size()
        && Checksum.of(content) == checksum;
  }

  @Override
  public String toString() {
    return content + " at " + offset + " of snapshot " + meta + ", " + transfer;
  }
}
