package io.pekkoraft.internal.core.transport.outside;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.nio.ByteBuffer;
import java.time.Duration;

/** Builds frames that the production client would not send. */
final class RawFrames {
  static final int TYPE_OFFSET = ClientFrames.HEADER_BYTES - 1;

  private RawFrames() {}

  static ClientFrames.Header header(long number, GroupId group, PeerId peer) {
    return new ClientFrames.Header(number, group, Duration.ofMinutes(1), peer);
  }

  /** Returns a frame with any content and a valid checksum. */
  static ByteBuffer of(byte type, byte[] content) {
    return ClientFrames.finish(ClientFrames.begin(type, content.length), Bytes.wrap(content));
  }

  /** Returns the start of a frame that announces {@code length} further bytes. */
  static ByteBuffer prefix(int length) {
    return ByteBuffer.allocate(ClientFrames.PREFIX_BYTES).putInt(length).putInt(~length).flip();
  }

  static Bytes payload(int serializerId, String manifest, byte[] bytes) {
    var name = manifest.getBytes(UTF_8);
    return Bytes.wrap(
        ByteBuffer.allocate(6 + name.length + bytes.length)
            .putInt(serializerId)
            .putShort((short) name.length)
            .put(name)
            .put(bytes)
            .array());
  }
}
