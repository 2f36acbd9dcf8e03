package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.KeyRange;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer;
import io.pekkoraft.internal.core.raft.rules.apply.PublishedValues;
import io.pekkoraft.internal.core.raft.rules.apply.PublishedValues.Loss;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Writes and reads the {@link NotificationBuffer} as a part of {@link RuntimeStateFormat}. Keys and
 * texts are in modified UTF-8.
 *
 * <pre>
 *   buffer := start:8 aged:8 ranges count:4 published*
 *   published := index:8 count:4 key* size:4 packed-values (0:1 | 1:1 problem ranges)
 *   ranges := count:4 (first-key last-key index:8)*
 * </pre>
 */
@NullMarked
final class NotificationFormat {
  private NotificationFormat() {}

  static void write(NotificationBuffer buffer, DataOutputStream out) throws IOException {
    out.writeLong(buffer.start().value());
    out.writeLong(buffer.aged().value());
    writeRanges(buffer.discarded(), out);
    out.writeInt(buffer.buffered().size());
    for (PublishedValues published : buffer.buffered()) {
      out.writeLong(published.index().value());
      out.writeInt(published.keys().size());
      for (String key : published.keys()) {
        out.writeUTF(key);
      }
      SnapshotContent.writeSized(published.packed(), out);
      out.writeBoolean(published.loss().isPresent());
      if (published.loss().isPresent()) {
        out.writeUTF(published.loss().get().problem());
        writeRanges(published.loss().get().keys(), out);
      }
    }
  }

  private static void writeRanges(List<KeyRange> ranges, DataOutputStream out) throws IOException {
    out.writeInt(ranges.size());
    for (KeyRange range : ranges) {
      out.writeUTF(range.first());
      out.writeUTF(range.last());
      out.writeLong(range.index().value());
    }
  }

  static NotificationBuffer read(DataInputStream in) throws IOException {
    LogIndex start = LogIndex.of(in.readLong());
    LogIndex aged = LogIndex.of(in.readLong());
    List<KeyRange> discarded = readRanges(in);
    var buffered = new ArrayList<PublishedValues>();
    for (int left = in.readInt(); left > 0; left--) {
      buffered.add(readPublished(in));
    }
    return NotificationBuffer.of(start, aged, discarded, buffered);
  }

  private static PublishedValues readPublished(DataInputStream in) throws IOException {
    LogIndex index = LogIndex.of(in.readLong());
    var keys = new ArrayList<String>();
    for (int left = in.readInt(); left > 0; left--) {
      keys.add(in.readUTF());
    }
    Bytes packed = SnapshotContent.readSized(in, "notification");
    Optional<Loss> loss =
        in.readBoolean()
            ? Optional.of(new Loss(index, in.readUTF(), readRanges(in)))
            : Optional.empty();
    return new PublishedValues(index, List.copyOf(keys), packed, loss);
  }

  private static List<KeyRange> readRanges(DataInputStream in) throws IOException {
    var ranges = new ArrayList<KeyRange>();
    for (int left = in.readInt(); left > 0; left--) {
      ranges.add(new KeyRange(in.readUTF(), in.readUTF(), LogIndex.of(in.readLong())));
    }
    return ranges;
  }
}
