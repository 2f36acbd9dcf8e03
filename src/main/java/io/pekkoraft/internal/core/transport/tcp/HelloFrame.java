package io.pekkoraft.internal.core.transport.tcp;

import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.PrintableText;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.util.Locale;

/**
 * The first frame of a TCP connection between nodes. It identifies the sender and the receiver of
 * all further frames.
 *
 * @param from the address of the node that has opened the connection
 * @param to the address under which that node knows the receiver
 * @param formats the format versions that the sender supports
 */
record HelloFrame(String from, String to, FormatVersions formats) {
  /** The frame type of a hello. The frame types of messages start at 1. */
  static final int TYPE = 0;

  /**
   * Names the layout of this frame and of the messages after it. A later release may append fields.
   */
  private static final String PROTOCOL = "pekko-raft/5";

  HelloFrame(String from, String to) {
    this(from, to, FormatVersions.SUPPORTED);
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
    } catch (IOException e) { // Impossible, because the bytes are written to memory.
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /**
   * @throws IOException when the sender uses another protocol, or shares no format version with
   *     this node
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
              "The other node supports format version %s, but this node supports %s. Upgrade"
                  + " through a release between the two.",
              hello.formats,
              FormatVersions.SUPPORTED));
    }
    return hello;
  }
}
