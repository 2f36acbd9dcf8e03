package io.pekkoraft.internal.core.transport.outside;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;

/** A plain socket to a node on the loopback interface. */
final class RawClient implements AutoCloseable {
  static final byte[] PREAMBLE = {(byte) 0xC1};

  private final Socket socket;

  RawClient(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(90_000);
  }

  RawClient send(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
    return this;
  }

  GroupView hello(String group) throws IOException {
    send(PREAMBLE).send(ClientFrames.hello(group).array());
    var frame = nextFrame();
    frame.get();
    return ClientFrames.readView(frame);
  }

  /** Returns the type and the content of the next frame. */
  ByteBuffer nextFrame() throws IOException {
    var in = new DataInputStream(socket.getInputStream());
    var frame = new byte[in.readInt()];
    in.skipNBytes(Integer.BYTES);
    in.readFully(frame);
    return ByteBuffer.wrap(frame).position(Integer.BYTES);
  }

  /** Returns when the node has closed the connection, and throws if it does not. */
  void awaitClose() throws IOException {
    var deadline = System.nanoTime() + 90_000_000_000L;
    try {
      while (socket.getInputStream().read(new byte[4096]) >= 0) {
        if (System.nanoTime() - deadline > 0) {
          throw new AssertionError("The node keeps the connection open.");
        }
      }
    } catch (SocketException _) {
      // The node has reset the connection.
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
