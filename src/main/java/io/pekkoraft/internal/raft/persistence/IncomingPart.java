package io.pekkoraft.internal.raft.persistence;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotStorage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Collects the chunks of one part of a copy. A part is small enough to need no file. */
final class IncomingPart implements SnapshotStorage.IncomingSnapshot {
  private final SnapshotMeta meta;

  /** Grows with the chunks, because the announced length may be wrong. */
  private final List<Bytes> chunks = new ArrayList<>();

  private int size;
  private Bytes content = Bytes.EMPTY;

  IncomingPart(SnapshotMeta meta) {
    this.meta = meta;
  }

  @Override
  public long nextOffset() {
    return size;
  }

  @Override
  public void append(long offset, Bytes chunk) {
    if (offset != size) {
      throw new SnapshotException(
          "the part " + meta + " of the copy has a chunk at " + offset + " instead of " + size);
    }
    chunks.add(chunk);
    size = Math.addExact(size, chunk.size());
  }

  @Override
  public SnapshotMeta commit() {
    var joined = ByteBuffer.allocate(size);
    chunks.forEach(chunk -> chunk.copyTo(joined));
    chunks.clear();
    content = Bytes.wrap(joined.array());
    if (Checksum.of(content) != meta.checksum()) {
      throw new SnapshotException("the part " + meta + " of the copy has a wrong checksum");
    }
    return meta;
  }

  /** Empty before the commit. */
  Bytes content() {
    return content;
  }

  @Override
  public void close() {}
}
