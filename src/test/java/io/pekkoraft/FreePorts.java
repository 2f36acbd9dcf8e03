package io.pekkoraft;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Finds free ports for the nodes that tests run on this machine. A node listens on its Artery port,
 * and on a second port for the library's TCP transport (see {@code
 * pekko-raft.node.tcp.port-offset}); both ports are outside of Linux's default range of ephemeral
 * ports.
 *
 * <p>Tests run in several processes, and a node may bind its port seconds after the port was
 * chosen, so each process uses its own block of ports. A process reserves its block by listening on
 * the block's lock port, which no other process can then bind.
 */
public final class FreePorts {
  /** The default of {@code pekko-raft.node.tcp.port-offset}. */
  public static final int OFFSET = 50;

  private static final int FIRST_PORT = 10_000;
  private static final int BLOCKS = 200;
  private static final int FIRST_LOCK_PORT = FIRST_PORT + BLOCKS * 2 * OFFSET;
  private static final AtomicInteger NEXT_IN_BLOCK = new AtomicInteger();
  private static final ServerSocket BLOCK_LOCK = reserveBlock();

  private FreePorts() {}

  private static ServerSocket reserveBlock() {
    for (var block = 0; block < BLOCKS; block++) {
      try {
        return new ServerSocket(FIRST_LOCK_PORT + block, 1, InetAddress.getLoopbackAddress());
      } catch (IOException taken) {
        // Another process has reserved this block; try the next one.
      }
    }
    throw new IllegalStateException(
        "All " + BLOCKS + " blocks of ports are in use. End other processes that run tests.");
  }

  /** Returns a free Artery port. The transport's port, {@link #OFFSET} above it, is also free. */
  public static int next() {
    var first = FIRST_PORT + (BLOCK_LOCK.getLocalPort() - FIRST_LOCK_PORT) * 2 * OFFSET;
    for (var tries = 0; tries < OFFSET; tries++) {
      var port = first + NEXT_IN_BLOCK.getAndIncrement() % OFFSET;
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
