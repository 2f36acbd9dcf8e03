package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.unmarshalling.Unmarshaller;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RequestBodyLimitTest {
  private static final String CHUNKED_HEADERS =
      "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n";
  private static final String CLOSING_REQUEST =
      "GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create("request-body-limit", ConfigFactory.load("in-memory.conf"));

  private int port;
  private int portWithShortTimeout;

  @BeforeAll
  void serve() {
    port = serve(Duration.ofSeconds(15));
    portWithShortTimeout = serve(Duration.ofMillis(300));
  }

  /** Starts a server that returns the body of each request, which may have at most ten bytes. */
  private int serve(Duration timeout) {
    var echo = Directives.entity(Unmarshaller.entityToString(), Directives::complete);
    var limited = new RequestBodyLimit(10, timeout).around(echo);
    return Http.get(kit.system())
        .newServerAt("127.0.0.1", 0)
        .withSettings(RaftHttp.settings(kit.system().settings().config()))
        .bind(new ProblemHandler().around(limited))
        .toCompletableFuture()
        .join()
        .localAddress()
        .getPort();
  }

  @Test
  @DisplayName("a body that arrives in several parts is passed to the route as a whole")
  void collects() throws IOException {
    assertThat(
            send(
                port,
                CHUNKED_HEADERS + "3\r\nabc\r\n",
                "7\r\ndefghij\r\n0\r\n\r\n",
                CLOSING_REQUEST))
        .startsWith("HTTP/1.1 200 ")
        .contains("abcdefghij");
  }

  @Test
  @DisplayName(
      "a body of up to eight times the limit is read before the 413, and the connection stays open")
  void readsToTheEnd() throws IOException {
    assertThat(
            send(
                port,
                CHUNKED_HEADERS + "3\r\nabc\r\n",
                "8\r\ndefghijk\r\n0\r\n\r\n",
                CLOSING_REQUEST))
        .startsWith("HTTP/1.1 413 ")
        .contains("The body may have at most 10 bytes.")
        .contains("HTTP/1.1 200 ");
  }

  @Test
  @DisplayName("a chunked body of more than eight times the limit is rejected with 413")
  void chunkedFarAboveLimit() throws IOException {
    // Chunk sizes are hexadecimal: 0x51 is 81 bytes, one more than eight times the 10-byte limit.
    assertThat(send(port, CHUNKED_HEADERS + "51\r\n" + "x".repeat(81) + "\r\n0\r\n\r\n"))
        .startsWith("HTTP/1.1 413 ");
  }

  @Test
  @DisplayName(
      "a Content-Length above eight times the limit is rejected before the body has arrived")
  void contentLengthFarAboveLimit() throws IOException {
    assertThat(send(port, "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 81\r\n\r\nx"))
        .startsWith("HTTP/1.1 413 ");
  }

  @Test
  @DisplayName("a request whose body does not arrive in time is rejected with 408")
  void timesOut() throws IOException {
    assertThat(
            send(portWithShortTimeout, "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nabc"))
        .startsWith("HTTP/1.1 408 ")
        .contains("application/problem+json");
  }

  @Test
  @DisplayName("a request with invalid chunks is rejected with 400")
  void malformed() throws IOException {
    assertThat(send(port, CHUNKED_HEADERS + "zz\r\n"))
        .startsWith("HTTP/1.1 400 ")
        .contains("application/problem+json");
  }

  /**
   * Sends the parts and returns everything that the server sends until it closes the connection.
   */
  private static String send(int port, String... parts) throws IOException {
    try (var socket = new Socket("127.0.0.1", port)) {
      socket.setSoTimeout((int) Duration.ofSeconds(20).toMillis());
      socket.setTcpNoDelay(true);
      for (var part : parts) {
        socket.getOutputStream().write(part.getBytes(StandardCharsets.US_ASCII));
      }
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }
  }
}
