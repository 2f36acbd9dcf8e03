package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AllowedHostsTest {
  private static final long MAX_BODY_BYTES = 1024;
  private static final AllowedHosts HOSTS = new AllowedHosts(Set.of("raft.example"));

  @ParameterizedTest
  @DisplayName("the Host header must name the loopback interface or a configured host")
  @CsvSource({
    "localhost, true",
    "LOCALHOST:8080, true",
    "localhost.:8080, true",
    "kv.localhost:8080, true",
    "127.0.0.1:8080, true",
    "127.8.8.8, true",
    "[::1]:8080, true",
    "[::ffff:127.0.0.1], true",
    "raft.example, true",
    "Raft.Example:443, true",
    "evil.example:8080, false",
    "localhost.evil.example:8080, false",
    "127.0.0.1.evil.example, false",
    "notlocalhost, false",
    "raft.example.evil.example, false",
    "10.0.0.1:8080, false",
    "[2001:db8::1]:8080, false",
    "[localhost], false",
    "localhost:8080@evil.example, false",
    "'', false"
  })
  void hosts(String host, boolean isAllowed) {
    var request = HttpRequest.create("/kv/x").addHeader(RawHeader.create("Host", host));
    assertThat(HOSTS.isAllowed(request)).isEqualTo(isAllowed);
  }

  @Test
  @DisplayName("a request for another host name is rejected, and the response names the setting")
  void rebinding() throws IOException {
    var kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));
    try {
      var route = Directives.complete("secret");
      var binding =
          RaftHttp.bind(kit.system(), "127.0.0.1", 0, route, MAX_BODY_BYTES)
              .toCompletableFuture()
              .join();
      var port = binding.localAddress().getPort();
      assertThat(get(port, "/", "evil.example:" + port))
          .startsWith("HTTP/1.1 421 ")
          .contains("application/problem+json", "pekko-raft.http.allowed-hosts")
          .doesNotContain("secret");
      assertThat(get(port, "/metrics", "evil.example")).startsWith("HTTP/1.1 421 ");
      assertThat(get(port, "/", "127.0.0.1:" + port)).endsWith("secret");
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static String get(int port, String path, String host) throws IOException {
    try (var socket = new Socket("127.0.0.1", port)) {
      var request =
          "GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n".formatted(path, host);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
