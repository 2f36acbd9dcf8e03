package io.pekkoraft.internal.core.transport.outside;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.transport.request.RequestFields;
import io.pekkoraft.protocol.SerialNumber;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/**
 * The frames between an outside client and a node. They share no type with the frames between
 * nodes, so a client has no way to express a message of a peer or an operator.
 *
 * <pre>
 * frame   := length (4 bytes), its complement (4), CRC-32C of the rest (4), type (1), content
 * text    := length (2), UTF-8
 * header  := request number (8), group id (8), timeout in ms (4), peer (text)
 *
 * from the client                                     from the node
 * HELLO    version (4), group (text)                  VIEW     a {@link GroupView}
 * PING                                                REFUSED  why the connection closes (text)
 * PROPOSE  header, serial number (24), command        RESULT   number (8), index (8), result
 * READ     header, consistency (9), query             REPLY    number (8), another reply
 * CONTROL  header, a session request or a poll        BUSY     number (8), was executed (1)
 * </pre>
 *
 * A later release may append fields to HELLO and VIEW. The reading methods throw {@link
 * BufferUnderflowException} or {@link IllegalArgumentException} for malformed content.
 */
final class ClientFrames {
  static final int VERSION = 1;

  static final byte HELLO = 1;
  static final byte PING = 2;
  static final byte PROPOSE = 3;
  static final byte READ = 4;
  static final byte CONTROL = 5;

  static final byte VIEW = 65;
  static final byte REFUSED = 66;
  static final byte RESULT = 67;
  static final byte REPLY = 68;
  static final byte BUSY = 69;

  /**
   * The length and its complement, which the length does not count. The checksum cannot protect the
   * length: a reader would wait for the end of the frame, and take all later frames as its content.
   */
  static final int PREFIX_BYTES = 2 * Integer.BYTES;

  static final int HEADER_BYTES = PREFIX_BYTES + Integer.BYTES + 1;

  /** Room for everything in a frame except a command or a query, and for a poll with its key. */
  static final int MAX_OVERHEAD_BYTES = 4000;

  /** Limits how long a request to a peer that has stopped occupies the node's memory. */
  private static final Duration MAX_TIMEOUT = Duration.ofMinutes(10);

  private ClientFrames() {}

  record Header(long number, GroupId groupId, Duration timeout, PeerId peer) {}

  static ByteBuffer hello(String group) {
    return finish(putText(begin(HELLO, Integer.BYTES + sizeOf(group)).putInt(VERSION), group));
  }

  static ByteBuffer ping() {
    return finish(begin(PING, 0));
  }

  static ByteBuffer propose(Header header, SerialNumber number, Bytes command) {
    var frame = begin(PROPOSE, header, RequestFields.SERIAL_NUMBER_BYTES + command.size());
    return finish(RequestFields.put(frame, number), command);
  }

  static ByteBuffer read(Header header, ReadConsistency consistency, Bytes query) {
    var frame = begin(READ, header, RequestFields.CONSISTENCY_BYTES + query.size());
    return finish(RequestFields.put(frame, consistency), query);
  }

  static ByteBuffer control(Header header, Bytes request) {
    return finish(begin(CONTROL, header, request.size()), request);
  }

  private static ByteBuffer begin(byte type, Header header, int contentBytes) {
    var peer = header.peer().value();
    var millis = Math.clamp(header.timeout().toMillis(), 1, (int) MAX_TIMEOUT.toMillis());
    return putText(
        begin(type, 2 * Long.BYTES + Integer.BYTES + sizeOf(peer) + contentBytes)
            .putLong(header.number())
            .putLong(header.groupId().value())
            .putInt(millis),
        peer);
  }

  static Header readHeader(ByteBuffer in) {
    return new Header(
        in.getLong(),
        GroupId.of(in.getLong()),
        Duration.ofMillis(Math.clamp(in.getInt(), 1, MAX_TIMEOUT.toMillis())),
        PeerId.of(readText(in)));
  }

  static ByteBuffer view(GroupView view) {
    var size = Long.BYTES + 3 * Integer.BYTES;
    for (var peer : view.here()) {
      size += sizeOf(peer.value());
    }
    for (var peer : view.peers().entrySet()) {
      size += sizeOf(peer.getKey().value()) + sizeOf(peer.getValue().toString());
    }
    var frame = begin(VIEW, size).putLong(view.groupId().value()).putInt(view.maxRequestBytes());
    frame.putInt(view.here().size());
    view.here().forEach(peer -> putText(frame, peer.value()));
    frame.putInt(view.peers().size());
    view.peers().forEach((peer, node) -> putText(putText(frame, peer.value()), node.toString()));
    return finish(frame);
  }

  static GroupView readView(ByteBuffer in) {
    var groupId = GroupId.of(in.getLong());
    var maxRequestBytes = in.getInt();
    var here = new TreeSet<PeerId>();
    for (var left = in.getInt(); left > 0; left--) {
      here.add(PeerId.of(readText(in)));
    }
    var peers = new TreeMap<PeerId, Endpoint>();
    for (var left = in.getInt(); left > 0; left--) {
      peers.put(PeerId.of(readText(in)), Endpoint.parse(readText(in)));
    }
    return new GroupView(groupId, maxRequestBytes, here, peers);
  }

  static ByteBuffer refused(String reason) {
    return finish(putText(begin(REFUSED, sizeOf(reason)), reason));
  }

  static ByteBuffer result(long number, LogIndex index, Bytes result) {
    return finish(
        begin(RESULT, 2 * Long.BYTES + result.size()).putLong(number).putLong(index.value()),
        result);
  }

  static ByteBuffer reply(long number, Bytes reply) {
    return finish(begin(REPLY, Long.BYTES + reply.size()).putLong(number), reply);
  }

  static ByteBuffer busy(long number, boolean wasExecuted) {
    return finish(begin(BUSY, Long.BYTES + 1).putLong(number).put((byte) (wasExecuted ? 1 : 0)));
  }

  static ByteBuffer begin(byte type, int contentBytes) {
    var size = HEADER_BYTES + contentBytes;
    var length = size - PREFIX_BYTES;
    return ByteBuffer.allocate(size).putInt(length).putInt(~length).putInt(0).put(type);
  }

  static ByteBuffer finish(ByteBuffer frame, Bytes rest) {
    rest.copyTo(frame);
    return finish(frame);
  }

  private static ByteBuffer finish(ByteBuffer frame) {
    return frame
        .putInt(PREFIX_BYTES, checksum(frame.position(PREFIX_BYTES + Integer.BYTES)))
        .rewind();
  }

  /** Returns the checksum of the remaining bytes, without consuming them. */
  static int checksum(ByteBuffer bytes) {
    var checksum = new CRC32C();
    var position = bytes.position();
    checksum.update(bytes);
    bytes.position(position);
    return (int) checksum.getValue();
  }

  private static int sizeOf(String text) {
    return Short.BYTES + text.getBytes(UTF_8).length;
  }

  private static ByteBuffer putText(ByteBuffer out, String text) {
    var bytes = text.getBytes(UTF_8);
    return out.putShort((short) bytes.length).put(bytes);
  }

  static String readText(ByteBuffer in) {
    return new String(readRest(take(in, Short.toUnsignedInt(in.getShort()))), UTF_8);
  }

  static ByteBuffer take(ByteBuffer in, int count) {
    if (count > in.remaining()) {
      throw new BufferUnderflowException();
    }
    var taken = in.slice(in.position(), count);
    in.position(in.position() + count);
    return taken;
  }

  static byte[] readRest(ByteBuffer in) {
    var bytes = new byte[in.remaining()];
    in.get(bytes);
    return bytes;
  }
}
