package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.raft.wal.LogRecord.Kind;
import io.pekkoraft.internal.core.raft.wal.PayloadSerializer.SerializedPayload;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The on-disk format of the records in the write-ahead log of the {@link EmbeddedJournal}. A record
 * is an event, a marker for a rejected event, or a deletion (see {@link LogRecord}). Records are
 * written in batches (see {@link BatchFormat}), but each record has its own checksum, so that a
 * replay can verify it without reading the whole batch.
 *
 * <p>In the following layout, {@code kind:1} is a field of 1 byte, and {@code writer:text} is a
 * field in the format {@code text}.
 *
 * <pre>
 * record      size:4  crc32c:4  kind:1  persistence id:text  sequence number:8  body
 *             size and crc32c cover the fields after crc32c
 * event       timestamp:8  writer:text  adapter manifest:text  serialized  metadata
 * serialized  serializer id:4  manifest:text  length:4  bytes
 * metadata    present:1  serialized
 *             present is 1 or 0; if it is 0, serialized is omitted
 * text        length:2  UTF-8
 * </pre>
 *
 * <p>The body of an event record has the format {@code event}. Rejection markers and deletions have
 * no body.
 */
final class RecordFormat {
  /** The length of the {@code size} and {@code crc32c} fields with which every record begins. */
  static final int PREFIX_BYTES = 2 * Integer.BYTES;

  private static final int MAX_TEXT_BYTES = 0xFFFF;
  private static final Kind[] KINDS = Kind.values();
  private static final ByteBuffer NO_METADATA = ByteBuffer.wrap(new byte[] {0});

  private RecordFormat() {}

  /**
   * Encodes an event as a record.
   *
   * @throws IllegalArgumentException if the event's persistence id, its writer id (Pekko's {@code
   *     writerUuid}) or one of its manifests is longer than 65535 bytes, or contains an unpaired
   *     surrogate
   */
  static LogRecord event(WalEvent event) {
    SerializedPayload payload = event.event();
    byte[] writer = encodeText(event.writer());
    byte[] adapterManifest = encodeText(event.adapterManifest());
    byte[] manifest = encodeText(payload.manifest());
    int size =
        Math.addExact(
            Long.BYTES + textSize(writer) + textSize(adapterManifest),
            sizeWithoutTail(manifest, payload));
    ByteBuffer out = beginRecord(Kind.EVENT, event.persistenceId(), event.sequenceNr(), size);
    out.putLong(event.timestamp());
    putText(out, writer);
    putText(out, adapterManifest);
    putWithoutTail(out, manifest, payload);
    return finishRecord(
        Kind.EVENT,
        event.persistenceId(),
        event.sequenceNr(),
        List.of(
            out.flip(),
            payload.tail(),
            event.metadata().map(RecordFormat::encodeMetadata).orElse(NO_METADATA)));
  }

  private static ByteBuffer encodeMetadata(SerializedPayload metadata) {
    byte[] manifest = encodeText(metadata.manifest());
    int size = Math.addExact(sizeWithoutTail(manifest, metadata), metadata.tail().remaining());
    ByteBuffer out = ByteBuffer.allocate(Math.addExact(Byte.BYTES, size)).put((byte) 1);
    putWithoutTail(out, manifest, metadata);
    return out.put(metadata.tail().duplicate()).flip();
  }

  /**
   * Encodes the marker that is stored instead of an event that the journal has rejected. See {@link
   * Kind#REJECTED}.
   */
  static LogRecord rejected(String persistenceId, long sequenceNr) {
    return withoutBody(Kind.REJECTED, persistenceId, sequenceNr);
  }

  /**
   * Encodes a record that deletes all events of the persistence id up to the sequence number {@code
   * through} (inclusive).
   */
  static LogRecord deletion(String persistenceId, long through) {
    return withoutBody(Kind.DELETION, persistenceId, through);
  }

  private static LogRecord withoutBody(Kind kind, String persistenceId, long sequenceNr) {
    ByteBuffer record = beginRecord(kind, persistenceId, sequenceNr, 0).flip();
    return finishRecord(kind, persistenceId, sequenceNr, List.of(record));
  }

  /** Returns the first part of a record, with room for {@code bodySize} bytes of the body. */
  private static ByteBuffer beginRecord(
      Kind kind, String persistenceId, long sequenceNr, int bodySize) {
    byte[] id = encodeText(persistenceId);
    int size = Math.addExact(Byte.BYTES + textSize(id) + Long.BYTES, bodySize);
    ByteBuffer out = ByteBuffer.allocate(Math.addExact(PREFIX_BYTES, size));
    out.position(PREFIX_BYTES).put((byte) kind.ordinal());
    putText(out, id);
    return out.putLong(sequenceNr);
  }

  /** Sets the size and the checksum in the first of a record's parts. */
  private static LogRecord finishRecord(
      Kind kind, String persistenceId, long sequenceNr, List<ByteBuffer> parts) {
    int size = 0;
    for (ByteBuffer part : parts) {
      size = Math.addExact(size, part.remaining());
    }
    parts.getFirst().putInt(0, size - PREFIX_BYTES).putInt(Integer.BYTES, checksum(parts));
    return new LogRecord(kind, persistenceId, sequenceNr, parts);
  }

  /**
   * Reads the next record from {@code in}, verifies its checksum, and advances the buffer.
   *
   * @throws WalException.Damaged if there is no valid record
   */
  static LogRecord read(ByteBuffer in) {
    ByteBuffer record = readRecordBytes(in);
    if (record.getInt(Integer.BYTES) != checksum(List.of(record))) {
      throw new WalException.Damaged("a record has a wrong checksum", null);
    }
    return decode(record);
  }

  /**
   * Reads the next record like {@link #read}, but does not verify the record's checksum. The caller
   * must have verified the checksum of the whole batch.
   */
  static LogRecord readUnverified(ByteBuffer in) {
    return decode(readRecordBytes(in));
  }

  private static ByteBuffer readRecordBytes(ByteBuffer in) {
    if (in.remaining() < PREFIX_BYTES) {
      throw new WalException.Damaged(
          "a record is truncated after " + in.remaining() + " bytes", null);
    }
    int size = in.getInt(in.position());
    if (size <= 0 || size > in.remaining() - PREFIX_BYTES) {
      throw new WalException.Damaged("a record has the invalid size " + size, null);
    }
    ByteBuffer record = in.slice(in.position(), PREFIX_BYTES + size);
    in.position(in.position() + record.remaining());
    return record;
  }

  private static LogRecord decode(ByteBuffer record) {
    ByteBuffer fields = record.slice(PREFIX_BYTES, record.limit() - PREFIX_BYTES);
    int kind = fields.get();
    if (kind < 0 || kind >= KINDS.length) {
      throw new WalException.Damaged("a record has the unknown kind " + kind, null);
    }
    return new LogRecord(KINDS[kind], readText(fields), fields.getLong(), List.of(record));
  }

  /**
   * Decodes a record of the kind {@link Kind#EVENT}.
   *
   * @throws WalException.Damaged if the body of the record is malformed
   */
  static WalEvent decodeEvent(LogRecord record) {
    ByteBuffer in = record.bytes().slice();
    in.position(PREFIX_BYTES + Byte.BYTES);
    try {
      // Skip the persistence id and the sequence number, because `record` already contains both.
      in.position(in.position() + Short.BYTES + Short.toUnsignedInt(in.getShort(in.position())));
      in.getLong();
      return new WalEvent(
          record.persistenceId(),
          record.sequenceNr(),
          in.getLong(),
          readText(in),
          readText(in),
          readSerialized(in),
          in.get() == 0 ? Optional.empty() : Optional.of(readSerialized(in)));
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      throw new WalException.Damaged("the body of the event's record is malformed", e);
    }
  }

  private static int checksum(List<ByteBuffer> parts) {
    var crc = new CRC32C();
    crc.update(parts.getFirst().duplicate().position(PREFIX_BYTES));
    for (int i = 1; i < parts.size(); i++) {
      crc.update(parts.get(i).duplicate());
    }
    return (int) crc.getValue();
  }

  private static int textSize(byte[] text) {
    return Short.BYTES + text.length;
  }

  private static int sizeWithoutTail(byte[] manifest, SerializedPayload object) {
    return Math.addExact(2 * Integer.BYTES + textSize(manifest), object.bytes().length);
  }

  private static byte[] encodeText(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    if (bytes.length > MAX_TEXT_BYTES) {
      throw new IllegalArgumentException(
          "a persistence id, manifest or writer id has "
              + bytes.length
              + " bytes, but at most "
              + MAX_TEXT_BYTES
              + " can be stored: "
              + text.substring(0, 80)
              + "...");
    }
    // Check that the text can be decoded unchanged. UTF-8 cannot represent an unpaired surrogate,
    // and getBytes silently replaces it with "?".
    if (!new String(bytes, StandardCharsets.UTF_8).equals(text)) {
      throw new IllegalArgumentException(
          "the persistence id, manifest or writer id ["
              + text
              + "] has half of a surrogate pair. Use only complete Unicode characters");
    }
    return bytes;
  }

  private static void putText(ByteBuffer out, byte[] text) {
    out.putShort((short) text.length).put(text);
  }

  private static void putWithoutTail(ByteBuffer out, byte[] manifest, SerializedPayload object) {
    out.putInt(object.serializerId());
    putText(out, manifest);
    out.putInt(Math.addExact(object.bytes().length, object.tail().remaining())).put(object.bytes());
  }

  private static String readText(ByteBuffer in) {
    return new String(readBytes(in, Short.toUnsignedInt(in.getShort())), StandardCharsets.UTF_8);
  }

  private static SerializedPayload readSerialized(ByteBuffer in) {
    return new SerializedPayload(in.getInt(), readText(in), readBytes(in, in.getInt()));
  }

  private static byte[] readBytes(ByteBuffer in, int length) {
    if (length < 0 || length > in.remaining()) {
      throw new BufferUnderflowException();
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }
}
