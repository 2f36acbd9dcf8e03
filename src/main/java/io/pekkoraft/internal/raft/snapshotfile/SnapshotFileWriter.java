package io.pekkoraft.internal.raft.snapshotfile;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotStorage;
import java.nio.file.Path;

/** Writes a snapshot of the peer's own state. Its length and checksum are known only at the end. */
final class SnapshotFileWriter implements SnapshotStorage.NewSnapshot {
  private final Path directory;
  private final LogPosition position;
  private final Bytes configuration;
  private final PartialSnapshotFile file;
  private final WriteThrottle throttle;

  SnapshotFileWriter(
      Path directory,
      LogPosition position,
      Bytes configuration,
      PartialSnapshotFile file,
      WriteThrottle throttle) {
    this.directory = directory;
    this.position = position;
    this.configuration = configuration;
    this.file = file;
    this.throttle = throttle;
  }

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
