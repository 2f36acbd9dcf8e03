package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.core.transport.NodeMessageSerializer;
import java.io.NotSerializableException;
import java.net.ProtocolException;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Writes and reads the frames in which {@link TcpTransport} sends messages. A frame has this
 * layout:
 *
 * <pre>
 * length     4 bytes  the number of bytes after this field
 * checksum   4 bytes  the CRC-32C of the bytes after this field
 * type       1 byte   0 for a {@link HelloFrame}; 104 for a bulk reply; a frame type of
 *                     {@link ReplicationFrames} or {@link FrameAssembler}; or else the position
 *                     of the message's manifest in
 *                     {@link NodeMessageSerializer#MANIFESTS_BY_FRAME_TYPE}, counted from 1
 * content             the remaining bytes, in a format that depends on the type
 * </pre>
 *
 * A bulk reply is a reply that carries raw data, such as a piece of a file. This class is
 * thread-safe.
 */
final class FrameFormat {
  static final int LENGTH_BYTES = 4;

  /** The size of the length and checksum fields together. */
  private static final int HEADER_BYTES = 8;

  /**
   * The frame type of a bulk reply. Its content is the id of the request, followed by the content
   * of the reply, which is a marker byte and the raw data.
   */
  private static final int BULK_REPLY = 104;

  private static final List<String> MANIFESTS = NodeMessageSerializer.MANIFESTS_BY_FRAME_TYPE;

  private final NodeMessageSerializer serializer;

  FrameFormat(NodeMessageSerializer serializer) {
    this.serializer = serializer;
  }

  /** Encodes a message as a frame, which the caller has to release. */
  ByteBuf write(NodeMessage message) {
    if (message instanceof NodeMessage.Reply reply && reply.isBulk()) {
      return writeBulk(reply);
    }
    var type = ReplicationFrames.type(message);
    if (type == 0) { // ReplicationFrames has no format for this message.
      return write(
          1 + MANIFESTS.indexOf(serializer.manifest(message)), serializer.toBinary(message));
    }
    var delivery = (PeerDelivery) message;
    var frame = beginFrame(type, ReplicationFrames.estimatedSize(delivery));
    ReplicationFrames.write(delivery, frame);
    return finishFrame(frame);
  }

  /**
   * Writes a bulk reply directly into a frame. This bypasses the {@link NodeMessageSerializer},
   * which would make additional copies of the content, which can be large.
   */
  private static ByteBuf writeBulk(NodeMessage.Reply reply) {
    return finishFrame(
        beginFrame(BULK_REPLY, 2 * Long.BYTES + reply.content().length)
            .writeLong(reply.id().requesterUid())
            .writeLong(reply.id().number())
            .writeBytes(reply.content()));
  }

  static ByteBuf write(int type, byte[] content) {
    return finishFrame(beginFrame(type, content.length).writeBytes(content));
  }

  static ByteBuf write(int type, ByteBuf content) {
    return finishFrame(beginFrame(type, content.readableBytes()).writeBytes(content));
  }

  private static ByteBuf beginFrame(int type, int size) {
    var frame = ByteBufAllocator.DEFAULT.directBuffer(HEADER_BYTES + 1 + size);
    return frame.writeZero(HEADER_BYTES).writeByte(type);
  }

  private static ByteBuf finishFrame(ByteBuf frame) {
    return frame
        .setInt(0, frame.writerIndex() - LENGTH_BYTES)
        .setInt(LENGTH_BYTES, checksum(frame, HEADER_BYTES));
  }

  private static int checksum(ByteBuf frame, int from) {
    var checksum = new CRC32C();
    checksum.update(frame.nioBuffer(from, frame.writerIndex() - from));
    return (int) checksum.getValue();
  }

  /**
   * Reads the checksum of a frame, and verifies it against the rest of the frame.
   *
   * @param frame the bytes of the frame after the length field
   * @throws ProtocolException if the frame is corrupt
   */
  static void requireIntact(ByteBuf frame) throws ProtocolException {
    var bytes = frame.readableBytes();
    if (bytes <= Integer.BYTES || frame.readInt() != checksum(frame, frame.readerIndex())) {
      throw new ProtocolException(
          "A frame of "
              + bytes
              + " bytes has no valid checksum. If this happens again, check the network.");
    }
  }

  /**
   * Decodes the message in a frame.
   *
   * @param type the frame type, which is the first byte after the checksum
   * @param from the address of the node that sent the frame
   * @param content the bytes of the frame after the type
   * @throws NotSerializableException if the type is unknown or the content is malformed
   */
  NodeMessage read(int type, String from, ByteBuf content) throws NotSerializableException {
    if (type == ReplicationFrames.APPEND_ENTRIES || type == ReplicationFrames.APPEND_ACCEPTED) {
      try {
        return ReplicationFrames.read(type, from, content);
      } catch (RuntimeException e) {
        var malformed = new NotSerializableException("Malformed frame of type " + type + ": " + e);
        malformed.initCause(e);
        throw malformed;
      }
    }
    if (type == BULK_REPLY && content.isReadable(2 * Long.BYTES)) {
      var id = new NodeMessage.RequestId(content.readLong(), content.readLong());
      return new NodeMessage.Reply(from, id, ByteBufUtil.getBytes(content));
    }
    if (type < 1 || type > MANIFESTS.size()) {
      throw new NotSerializableException(
          "Unknown message type "
              + type
              + ". If the other node has a newer version, upgrade this node too.");
    }
    return (NodeMessage)
        serializer.fromBinary(ByteBufUtil.getBytes(content), MANIFESTS.get(type - 1));
  }
}
