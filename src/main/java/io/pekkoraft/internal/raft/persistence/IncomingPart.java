package io.pekkoraft.internal.raft.persistence;

import io.pekkoraft.Bytes;
import io.pekkoraft.internal.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotStorage;
import java.nio.ByteBuffer;

/** Collects the chunks of one part of a copy. A part is small enough to need no file. */
final class IncomingPart implements SnapshotStorage.IncomingSnapshot {
  private final SnapshotMeta meta;
  private final ByteBuffer content;

  IncomingPart(SnapshotMeta meta) {
    this.meta = meta;
    this.content = ByteBuffer.allocate(Math.toIntExact(meta.length()));
  }

  @Override
  public long nextOffset() {
    return content.position();
  }

  @Override
  public void append(long offset, Bytes chunk) {
    chunk.copyTo(content.position(Math.toIntExact(offset)));
  }

  @Override
  public SnapshotMeta commit() {
    if (Checksum.of(content()) != meta.checksum()) {
      throw new SnapshotException("the part " + meta + " of the copy has a wrong checksum");
    }
    return meta;
  }

  Bytes content() {
    return Bytes.wrap(content.array());
  }

  @Override
  public void close() {}
}
