package io.pekkoraft.internal.core.transport.tcp;

import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.transport.NodeFormats;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.util.Locale;

/**
 * The first frame of a TCP connection between nodes. It identifies the sender and the intended
 * receiver of all further frames, and lets the receiver reject a node with an incompatible version.
 *
 * @param from the address of the node that opened the connection
 * @param to the address under which the sender knows the receiver
 * @param formats the range of format versions that the sender supports. A format version is a
 *     single number that covers all formats in which the library stores and sends data
 * @param active the sender's {@link NodeFormats#active} version. If that version changes, the
 *     sender repeats the hello. The field is omitted if it equals the oldest of {@code formats}, as
 *     in release 0.4.0
 */
record HelloFrame(String from, String to, FormatVersions formats, int active) {
  /** The frame type of a hello frame. The frame types of messages start at 1. */
  static final int TYPE = 0;

  /**
   * The name and version of the wire protocol, which determines the layout of the hello frame and
   * of the messages after it. Both nodes must use the same value. A later release may append fields
   * to the hello frame, because {@link #read} ignores trailing bytes.
   */
  private static final String PROTOCOL = "pekko-raft/5";

  HelloFrame(String from, String to) {
    this(from, to, FormatVersions.SUPPORTED);
  }

  HelloFrame(String from, String to, FormatVersions formats) {
    this(from, to, formats, formats.oldest());
  }

  byte[] toBytes() {
    var bytes = new ByteArrayOutputStream();
    try {
      var out = new DataOutputStream(bytes);
      out.writeUTF(PROTOCOL);
      out.writeUTF(from);
      out.writeUTF(to);
      out.writeInt(formats.oldest());
      out.writeInt(formats.newest());
      if (active != formats.oldest()) {
        out.writeInt(active);
      }
    } catch (IOException e) { // Cannot happen, because the bytes are written to memory.
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /**
   * Decodes the content of a hello frame, and checks that the sender is compatible with this node.
   *
   * @throws IOException if the sender uses a different protocol, or has no format version in common
   *     with this node
   */
  static HelloFrame read(byte[] bytes) throws IOException {
    var in = new DataInputStream(new ByteArrayInputStream(bytes));
    var protocol = in.readUTF();
    if (!protocol.equals(PROTOCOL)) {
      throw new ProtocolException(
          "The other node uses the protocol "
              + PrintableText.line(protocol)
              + ", but this node uses "
              + PROTOCOL
              + ". Run compatible versions on all nodes: stop all of them before you start the"
              + " newer release.");
    }
    var hello =
        new HelloFrame(in.readUTF(), in.readUTF(), new FormatVersions(in.readInt(), in.readInt()));
    if (!hello.formats.overlaps(FormatVersions.SUPPORTED)) {
      throw new ProtocolException(
          String.format(
              Locale.ROOT,
              "The other node supports format version %s, but this node supports %s. Upgrade the"
                  + " older node first to an intermediate release that has a format version in"
                  + " common with both.",
              hello.formats,
              FormatVersions.SUPPORTED));
    }
    return in.available() < Integer.BYTES
        ? hello
        : new HelloFrame(hello.from, hello.to, hello.formats, in.readInt());
  }
}
