package io.pekkoraft;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Ports for nodes that run on this machine. A node listens on its Artery port and on another one,
 * see {@code pekko-raft.node.tcp.port-offset}. Both are outside of Linux's default range for
 * outgoing connections.
 *
 * <p>Tests run in several processes, and a node may bind its port seconds after it was chosen. So
 * each process has a block of ports for itself. A process reserves its block by listening on a port
 * that belongs to the block.
 */
public final class FreePorts {
  /** The default of {@code pekko-raft.node.tcp.port-offset}. */
  public static final int OFFSET = 50;

  private static final int FIRST = 10_000;
  private static final int BLOCKS = 200;
  private static final int FIRST_OWNER = FIRST + BLOCKS * 2 * OFFSET;
  private static final AtomicInteger NEXT = new AtomicInteger();
  private static final ServerSocket OWNER = ownBlock();

  private FreePorts() {}

  private static ServerSocket ownBlock() {
    for (var block = 0; block < BLOCKS; block++) {
      try {
        return new ServerSocket(FIRST_OWNER + block, 1, InetAddress.getLoopbackAddress());
      } catch (IOException taken) {
        // The next block is tried.
      }
    }
    throw new IllegalStateException(
        "All " + BLOCKS + " blocks of ports are in use. End other processes that run tests.");
  }

  /** An Artery port that is free together with the port for the connections of this library. */
  public static int next() {
    var first = FIRST + (OWNER.getLocalPort() - FIRST_OWNER) * 2 * OFFSET;
    for (var tries = 0; tries < OFFSET; tries++) {
      var port = first + NEXT.getAndIncrement() % OFFSET;
      if (isFree(port) && isFree(port + OFFSET)) {
        return port;
      }
    }
    throw new IllegalStateException(
        "Too many ports from "
            + first
            + " to "
            + (first + 2 * OFFSET - 1)
            + " are in use. End the processes that use them.");
  }

  private static boolean isFree(int port) {
    try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException taken) {
      return false;
    }
  }
}
