package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.nio.file.Path;
import java.util.Locale;

/**
 * Writes a snapshot that a follower receives from the leader to a file, chunk by chunk. Before the
 * file is renamed to its final name, {@link #commit} verifies the length and the checksum of the
 * content against the leader's metadata.
 */
record SnapshotFileReceiver(Path path, SnapshotMeta meta, PartialSnapshotFile file)
    implements SnapshotStorage.IncomingSnapshot {

  @Override
  public long nextOffset() {
    return file.length();
  }

  @Override
  public void append(long offset, Bytes content) {
    if (offset != nextOffset() || content.size() > meta.length() - offset) {
      throw new IllegalArgumentException(
          "A chunk of "
              + content.size()
              + " bytes at offset "
              + offset
              + " does not fit into snapshot "
              + meta
              + ", whose next chunk starts at offset "
              + nextOffset());
    }
    file.append(content.array(), content.offset(), content.size());
  }

  @Override
  public SnapshotMeta commit() {
    if (nextOffset() != meta.length()) {
      file.discard();
      throw SnapshotErrors.receivedContentMismatch(
          path, "has only " + nextOffset() + " of " + meta.length() + " bytes");
    }
    if (file.checksum() != meta.checksum()) {
      file.discard();
      throw SnapshotErrors.receivedContentMismatch(
          path,
          String.format(
              Locale.ROOT,
              "has the checksum %08x instead of %08x",
              file.checksum(),
              meta.checksum()));
    }
    file.commitAs(path.resolveSibling(SnapshotFileNames.committed(meta.id())), meta);
    return meta;
  }

  @Override
  public void close() {
    file.close();
  }
}
