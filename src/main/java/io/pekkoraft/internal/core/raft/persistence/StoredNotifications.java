package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.disk.ContentSum;
import io.pekkoraft.internal.core.common.disk.MapStore;
import io.pekkoraft.internal.core.common.disk.StoreLayout.Attachment;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer;
import io.pekkoraft.internal.core.raft.rules.apply.PublishedValues;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The {@link NotificationBuffer} in one store of a {@link StoredState}. The buffer is as large as
 * the changes of a flush, so it is not a part of each snapshot. Instead, a flush adds the new
 * notifications as one <em>chunk</em>, and deletes the chunks that the buffer has discarded.
 *
 * <pre>
 *   contents := buffer count:4 (last-index:8 checksum:8)*
 *   chunk    := buffer
 * </pre>
 *
 * <p>A {@code buffer} has the {@link NotificationFormat}. That of the contents has no values.
 */
@NullMarked
final class StoredNotifications {
  /** The checksum of each stored chunk, by the index of the chunk's last notification. */
  private final NavigableMap<Long, Long> chunks = new TreeMap<>();

  /** What a flush has to write. The store must not be flushed again if that fails. */
  record Update(Bytes contents, List<Attachment> chunks) {}

  Update update(NotificationBuffer buffer) throws IOException {
    var head = NotificationBuffer.of(buffer.start(), buffer.aged(), buffer.discarded(), List.of());
    long stored = chunks.isEmpty() ? 0 : chunks.lastKey();
    var changes = new ArrayList<Attachment>();
    var discarded = chunks.headMap(head.lastPublished().value(), true);
    discarded.keySet().forEach(last -> changes.add(new Attachment(last, null)));
    discarded.clear();
    var added = buffer.buffered().stream().filter(it -> it.index().value() > stored).toList();
    if (!added.isEmpty()) {
      var bytes = new ByteArrayOutputStream();
      NotificationFormat.write(
          NotificationBuffer.of(LogIndex.ZERO, LogIndex.ZERO, List.of(), added),
          new DataOutputStream(bytes));
      byte[] chunk = bytes.toByteArray();
      changes.add(new Attachment(buffer.lastPublished().value(), chunk));
      chunks.put(buffer.lastPublished().value(), ContentSum.crc(chunk));
    }

    var contents = new ByteArrayOutputStream();
    var out = new DataOutputStream(contents);
    NotificationFormat.write(head, out);
    out.writeInt(chunks.size());
    for (var chunk : chunks.entrySet()) {
      out.writeLong(chunk.getKey());
      out.writeLong(chunk.getValue());
    }
    return new Update(Bytes.wrap(contents.toByteArray()), changes);
  }

  /** Reads the buffer of a store that has just been opened. */
  NotificationBuffer load(Bytes contents, MapStore store) throws IOException {
    var in =
        new DataInputStream(
            new ByteArrayInputStream(contents.array(), contents.offset(), contents.size()));
    NotificationBuffer head = NotificationFormat.read(in);
    var buffered = new ArrayList<PublishedValues>();
    for (int left = in.readInt(); left > 0; left--) {
      long last = in.readLong();
      long checksum = in.readLong();
      byte[] chunk =
          store
              .attachment(last)
              .filter(it -> ContentSum.crc(it) == checksum)
              .orElseThrow(() -> new IOException("The DiskStore has lost or changed data."));
      chunks.put(last, checksum);
      buffered.addAll(
          NotificationFormat.read(new DataInputStream(new ByteArrayInputStream(chunk))).buffered());
    }
    buffered.removeIf(it -> !it.index().isAfter(head.lastPublished()));
    return NotificationBuffer.of(head.start(), head.aged(), head.discarded(), buffered);
  }
}
