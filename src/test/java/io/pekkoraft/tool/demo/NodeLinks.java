package io.pekkoraft.tool.demo;

import io.pekkoraft.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * TCP proxies between the nodes of a test cluster, with which a test can cut a link in one or both
 * directions. Each node connects from its own loopback address, so that a proxy can identify the
 * sender.
 */
final class NodeLinks implements AutoCloseable {
  private static final String SOURCE_PREFIX = "127.0.1.";
  private static final int CHUNK_BYTES = 64 * 1024;

  private final List<String> ids;
  private final Map<String, Integer> listenPorts = new LinkedHashMap<>();
  private final Set<AutoCloseable> open = new HashSet<>();

  /** Guarded by its own monitor, on which the proxy threads of cut links wait. */
  private final Set<Link> cut = new HashSet<>();

  private record Link(String from, String to) {}

  /**
   * @param ports the port at which the other nodes reach each node; the node itself listens on
   *     another port, behind its proxy
   */
  NodeLinks(Map<String, Integer> ports) {
    ids = List.copyOf(ports.keySet());
    ports.forEach(this::startProxies);
  }

  /** Starts a node's two proxies: for Pekko's remoting, and for the library's TCP transport. */
  private void startProxies(String id, int port) {
    listenPorts.put(id, FreePorts.next());
    startProxy(id, port, 0);
    startProxy(id, port, FreePorts.OFFSET);
  }

  private void startProxy(String id, int port, int offset) {
    try {
      var server = new ServerSocket(port + offset, 50, InetAddress.getLoopbackAddress());
      closeAtEnd(server);
      startThread(() -> accept(id, server, offset), "proxy-" + id + "+" + offset);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The JVM options that make a node listen behind its proxy and connect from its own address. */
  List<String> jvmOptions(String id) {
    var artery = "-Dpekko.remote.artery.";
    return List.of(
        artery + "bind.hostname=127.0.0.1",
        artery + "bind.port=" + listenPorts.get(id),
        artery + "advanced.tcp.outbound-client-hostname=" + SOURCE_PREFIX + (ids.indexOf(id) + 1));
  }

  void cut(String from, String to) {
    synchronized (cut) {
      cut.add(new Link(from, to));
    }
  }

  void isolate(String id) {
    for (var other : ids) {
      cut(id, other);
      cut(other, id);
    }
  }

  void heal() {
    synchronized (cut) {
      cut.clear();
      cut.notifyAll();
    }
  }

  private void accept(String to, ServerSocket server, int offset) {
    while (!server.isClosed()) {
      try {
        var incoming = server.accept();
        closeAtEnd(incoming);
        var source = incoming.getInetAddress().getHostAddress();
        var link =
            new Link(ids.get(Integer.parseInt(source.substring(SOURCE_PREFIX.length())) - 1), to);
        startThread(() -> forward(link, incoming, offset), link.toString());
      } catch (IOException closed) {
        return;
      }
    }
  }

  /**
   * Forwards the data of one connection, and holds it back while the link is cut. The nodes send on
   * each connection in one direction only.
   */
  private void forward(Link link, Socket from, int offset) {
    try (from;
        var to =
            new Socket(InetAddress.getLoopbackAddress(), listenPorts.get(link.to()) + offset)) {
      closeAtEnd(to);
      startThread(() -> propagateClose(to, from), link + " back");
      var chunk = new byte[CHUNK_BYTES];
      var in = from.getInputStream();
      for (var size = in.read(chunk); size >= 0; size = in.read(chunk)) {
        awaitHealed(link);
        to.getOutputStream().write(chunk, 0, size);
      }
    } catch (IOException | InterruptedException broken) {
      // Both connections are closed, and the nodes open new ones.
    }
  }

  /** Waits until {@code to}, which sends no data, is closed. Then closes both sockets. */
  private static void propagateClose(Socket to, Socket from) {
    try (to;
        from) {
      to.getInputStream().transferTo(from.getOutputStream());
    } catch (IOException ended) {
      // The other thread closes both connections, too.
    }
  }

  private void awaitHealed(Link link) throws InterruptedException {
    synchronized (cut) {
      while (cut.contains(link)) {
        cut.wait();
      }
    }
  }

  private void closeAtEnd(AutoCloseable closeable) {
    synchronized (open) {
      open.add(closeable);
    }
  }

  private static void startThread(Runnable work, String name) {
    var thread = new Thread(work, name);
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() {
    heal();
    synchronized (open) {
      for (var closeable : open) {
        try {
          closeable.close();
        } catch (Exception e) {
          throw new IllegalStateException("Can't close " + closeable, e);
        }
      }
    }
  }
}
