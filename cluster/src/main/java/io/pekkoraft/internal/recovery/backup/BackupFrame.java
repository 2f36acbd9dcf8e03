package io.pekkoraft.internal.recovery.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A frame of the stream in which a node sends a backup to the process that stores it. {@link
 * BackupStream} produces the frames, and {@link BackupWriter} consumes them.
 *
 * <pre>
 *   stream := MANIFEST, (DATA*, END_OF_FILE) for each file of the manifest
 *   frame  := kind (1 byte), length (4 bytes), CRC-32C of kind and content (4 bytes), content
 * </pre>
 *
 * <p>A {@code WAITING} frame keeps the connection from looking idle, and may appear at any point. A
 * {@code FAILURE} frame may replace any frame, and terminates the stream. A {@code RESTART} frame
 * may replace a {@code DATA} or {@code END_OF_FILE} frame. It invalidates all previous frames, and
 * is followed by a new stream.
 */
record BackupFrame(Kind kind, Bytes content) {
  private static final int HEADER_BYTES = 1 + 2 * Integer.BYTES;

  /**
   * The type of a frame. The ordinals are part of the wire format, so the constants must not be
   * reordered.
   */
  enum Kind {
    WAITING,
    MANIFEST,
    DATA,
    END_OF_FILE,
    FAILURE,
    RESTART
  }

  static BackupFrame of(Kind kind) {
    return new BackupFrame(kind, Bytes.EMPTY);
  }

  static BackupFrame failure(String message) {
    return new BackupFrame(Kind.FAILURE, Bytes.wrap(message.getBytes(UTF_8)));
  }

  ByteBuffer encode() {
    var buffer = ByteBuffer.allocate(HEADER_BYTES + content.size());
    buffer
        .put((byte) kind.ordinal())
        .putInt(content.size())
        .putInt(checksum(kind.ordinal(), content));
    content.copyTo(buffer);
    return buffer.flip();
  }

  private static int checksum(int kind, Bytes content) {
    return new Checksum()
        .add(new byte[] {(byte) kind}, 0, 1)
        .add(content.array(), content.offset(), content.size())
        .value();
  }

  /**
   * Reads the next frame, and verifies its checksum.
   *
   * @throws BackupException if the frame reports a failure, if the stream ends prematurely, or if
   *     the frame is corrupt
   */
  static BackupFrame read(DataInputStream in) {
    try {
      var kind = in.readUnsignedByte();
      var length = in.readInt();
      var checksum = in.readInt();
      var content = Bytes.wrap(in.readNBytes(Math.max(0, length)));
      if (content.size() < length) {
        throw new EOFException();
      }
      if (kind >= Kind.values().length || checksum(kind, content) != checksum) {
        throw new IOException("a checksum is wrong");
      }
      if (kind == Kind.FAILURE.ordinal()) {
        throw new BackupException(
            BackupException.Reason.FAILED, new String(content.array(), UTF_8));
      }
      return new BackupFrame(Kind.values()[kind], content);
    } catch (IOException e) {
      throw new BackupException(
          BackupException.Reason.FAILED,
          "The backup has failed, because the transfer from the node broke off ("
              + (e instanceof EOFException ? "the data ends early" : e.getMessage())
              + "). Check that the node is running, and try again.",
          e);
    }
  }
}
