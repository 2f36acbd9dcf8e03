package io.pekkoraft.tool.cli;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** An HTTP server on the loopback address that returns canned responses. */
final class StubServer implements AutoCloseable {
  private final HttpServer server;
  private volatile Headers lastHeaders;

  private StubServer(HttpServer server) {
    this.server = server;
  }

  /**
   * @param statuses returns the status of the next response
   * @param content the body of each response; the text {@code STATUS} in it is replaced by the
   *     status
   */
  static StubServer start(IntSupplier statuses, String content) throws IOException {
    return start(statuses, () -> content);
  }

  /** Like {@link #start(IntSupplier, String)}, with a body for each response. */
  static StubServer start(IntSupplier statuses, Supplier<String> contents) throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    var stub = new StubServer(server);
    server.createContext(
        "/",
        exchange -> {
          stub.lastHeaders = exchange.getRequestHeaders();
          exchange.getRequestBody().readAllBytes();
          var status = statuses.getAsInt();
          var bytes =
              contents.get().replace("STATUS", "" + status).getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
    server.start();
    return stub;
  }

  Headers lastHeaders() {
    return lastHeaders;
  }

  String endpoint() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
