package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.nio.file.Path;

/**
 * Writes a snapshot of the peer's own state to a file, with regular pauses that limit the load (see
 * {@link WriteThrottle}). The snapshot's length and checksum are not known until all content has
 * been written, so the file's header and final name are set in {@link #commit}.
 */
record SnapshotFileWriter(
    Path directory,
    LogPosition position,
    Bytes configuration,
    PartialSnapshotFile file,
    WriteThrottle throttle)
    implements SnapshotStorage.NewSnapshot {

  @Override
  public void write(byte[] array, int offset, int size) {
    file.append(array, offset, size);
    throttle.afterWrite(size);
  }

  @Override
  public SnapshotMeta commit() {
    var meta = new SnapshotMeta(position, configuration, file.length(), file.checksum());
    file.commitAs(directory.resolve(SnapshotFileNames.committed(meta.id())), meta);
    return meta;
  }

  @Override
  public void close() {
    file.discard();
  }
}
