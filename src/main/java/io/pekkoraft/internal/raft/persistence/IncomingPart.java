package io.pekkoraft.internal.raft.persistence;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotStorage;
import java.io.ByteArrayOutputStream;

/** Collects the chunks of one part of a copy. A part is small enough to need no file. */
final class IncomingPart implements SnapshotStorage.IncomingSnapshot {
  private final SnapshotMeta meta;

  /** Grows with the chunks, because the announced length may be wrong. */
  private final ByteArrayOutputStream content = new ByteArrayOutputStream();

  IncomingPart(SnapshotMeta meta) {
    this.meta = meta;
  }

  @Override
  public long nextOffset() {
    return content.size();
  }

  @Override
  public void append(long offset, Bytes chunk) {
    if (offset != content.size()) {
      throw new SnapshotException(
          "the part "
              + meta
              + " of the copy has a chunk at "
              + offset
              + " instead of "
              + content.size());
    }
    content.write(chunk.array(), chunk.offset(), chunk.size());
  }

  @Override
  public SnapshotMeta commit() {
    if (Checksum.of(content()) != meta.checksum()) {
      throw new SnapshotException("the part " + meta + " of the copy has a wrong checksum");
    }
    return meta;
  }

  Bytes content() {
    return Bytes.wrap(content.toByteArray());
  }

  @Override
  public void close() {}
}
