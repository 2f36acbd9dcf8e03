package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage.OpenSnapshot;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * The content of a snapshot as a backup stores it: without the published values and the sessions,
 * which hold recent replies. Both may contain data that the application has since deleted, and a
 * restored group has no use for them.
 *
 * @param header replaces the first {@code replacedBytes} of {@code snapshot}
 * @param length the size of the result in bytes
 */
@NullMarked
public record SnapshotForBackup(
    OpenSnapshot snapshot, Bytes header, long replacedBytes, long length) implements OpenSnapshot {
  /** Takes over a snapshot of {@code length} bytes, and closes it even if this method fails. */
  public static SnapshotForBackup of(OpenSnapshot snapshot, long length) {
    var in = new SnapshotInputStream(snapshot);
    try {
      return SnapshotContent.readHeaderForBackup(in)
          .map(it ->
              new SnapshotForBackup(
                  snapshot, it, in.position(), length - in.position() + it.size()))
          .orElseGet(() -> new SnapshotForBackup(snapshot, Bytes.EMPTY, 0, length));
    } catch (IOException | RuntimeException e) {
      snapshot.close();
      throw e instanceof IOException io ? new UncheckedIOException(io) : (RuntimeException) e;
    }
  }

  @Override
  public Bytes read(long offset, int maxBytes) {
    if (offset >= header.size()) {
      return snapshot.read(offset - header.size() + replacedBytes, maxBytes);
    }
    int size = (int) Math.min(maxBytes, header.size() - offset);
    Bytes rest = size < maxBytes ? snapshot.read(replacedBytes, maxBytes - size) : Bytes.EMPTY;
    ByteBuffer both = ByteBuffer.allocate(size + rest.size());
    rest.copyTo(both.put(header.array(), header.offset() + (int) offset, size));
    return Bytes.wrap(both.array());
  }

  /** Returns the format version that a release must support to read the content. */
  public int formatVersion() {
    try {
      return SnapshotContent.formatVersionOf(new SnapshotInputStream(this));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    snapshot.close();
  }
}
