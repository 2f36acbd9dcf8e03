package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdminGuardTest {
  private static final String SECRET = "0123456789abcdef";

  @TempDir Path directory;

  private static Config config(String text) {
    return ConfigFactory.parseString(text).withFallback(ConfigFactory.load());
  }

  private static boolean isAccepted(String settings, String authorization) {
    return HttpSettings.of(config(settings))
        .token()
        .orElseThrow()
        .matches(Optional.ofNullable(authorization));
  }

  @Test
  @DisplayName("an admin route rejects requests on a server that does not check the token")
  void serverWithoutGuard() {
    var request = HttpRequest.POST("/raft/transfer");
    assertThat(AdminGuard.refusal(request).orElseThrow().status())
        .isEqualTo(StatusCodes.INTERNAL_SERVER_ERROR);
  }

  @Test
  @DisplayName("a node that could not create a token rejects all admin requests")
  void withoutAnyToken() {
    var request = new AdminGuard(Optional.empty()).addTo(HttpRequest.POST("/raft/transfer"));
    assertThat(AdminGuard.refusal(request).orElseThrow().status()).isEqualTo(StatusCodes.FORBIDDEN);
  }

  @Test
  @DisplayName("a created token is random, private, and the same at the next start")
  void createdToken() throws IOException {
    var file = directory.resolve("home/admin-token");
    var secret = AdminSecret.readOrCreate(file);
    assertThat(secret).hasSize(64).isEqualTo(AdminSecret.readOrCreate(file));
    assertThat(AdminSecret.readOrCreate(directory.resolve("other"))).isNotEqualTo(secret);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  @ParameterizedTest
  @DisplayName("another server accepts the token only over TLS, loopback or a trusted network")
  @CsvSource({
    "http, 127.0.0.1, 127.0.0.1, off, true",
    "https, shop-0, 10.1.2.3, off, true",
    "http, shop-0, 10.1.2.3, on, true",
    "http, shop-0, , off, false",
    "http, localhost, 10.1.2.3, off, false"
  })
  void otherServer(String scheme, String host, String client, String trusted, boolean isAccepted) {
    var settings = "pekko-raft { http.admin-token = %s, trusted-network = %s }";
    var guard = AdminGuard.onOtherServer(config(settings.formatted(SECRET, trusted)), false);
    var request =
        HttpRequest.POST(scheme + "://" + host + "/raft/transfer")
            .addHeader(RawHeader.create("Host", host))
            .addHeader(RawHeader.create("X-Admin-Token", SECRET));
    if (client != null) {
      var address = RemoteAddress.create(InetAddress.ofLiteral(client));
      request = request.addAttribute(AttributeKeys.remoteAddress, address);
    }
    assertThat(AdminGuard.refusal(guard.addTo(request)).isEmpty()).isEqualTo(isAccepted);
  }

  @Test
  @DisplayName("the token from the settings or a file is accepted, and any other is rejected")
  void tokens() throws IOException {
    var inline = "pekko-raft.http.admin-token = \"" + SECRET + "\"";
    var file = Files.writeString(directory.resolve("token"), "\uFEFF" + SECRET + "\r\n");
    var inFile = "pekko-raft.http.admin-token-file = \"" + file + "\"";
    for (var settings : new String[] {inline, inFile}) {
      assertThat(isAccepted(settings, "Bearer " + SECRET)).isTrue();
      assertThat(isAccepted(settings, "bearer " + SECRET)).isTrue();
      assertThat(isAccepted(settings, null)).isFalse();
      assertThat(isAccepted(settings, "")).isFalse();
      assertThat(isAccepted(settings, "Bearer")).isFalse();
      assertThat(isAccepted(settings, "Bearer " + SECRET + "x")).isFalse();
      assertThat(isAccepted(settings, "Bearer " + SECRET.substring(1))).isFalse();
      assertThat(isAccepted(settings, "Basic " + SECRET)).isFalse();
    }
  }

  @ParameterizedTest
  @DisplayName("an invalid token is rejected, with the reason but without the token in the error")
  @CsvSource({
    "short, has 5 characters",
    "fifteen-letters=, has 15 characters",
    "with spaces in the middle, may only have letters",
    "equals-sign=in-the-middle, may only have letters"
  })
  void badTokens(String token, String problem) {
    assertThatThrownBy(
            () -> HttpSettings.of(config("pekko-raft.http.admin-token = \"" + token + "\"")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(problem)
        .hasMessageContaining("openssl rand -hex 32")
        .hasMessageNotContaining(token);
  }

  @Test
  @DisplayName("a file with random bytes instead of a token is rejected, with the reason")
  void binaryToken() throws IOException {
    var bytes = new byte[32];
    Arrays.fill(bytes, (byte) 0xFF);
    var file = Files.write(directory.resolve("token"), bytes);
    assertThatThrownBy(
            () -> HttpSettings.of(config("pekko-raft.http.admin-token-file = \"" + file + "\"")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("may only have letters");
  }

  @Test
  @DisplayName("settings with both a token and a token file are rejected")
  void tokenAndTokenFile() {
    assertThatThrownBy(() ->
            HttpSettings.of(
                config("pekko-raft.http { admin-token = " + SECRET + ", admin-token-file = f }")))
        .hasMessageContaining("Set only one");
  }

  @Test
  @DisplayName("a missing token file is rejected, and the error names the file")
  void missingTokenFile() {
    var file = directory.resolve("missing");
    assertThatThrownBy(
            () -> HttpSettings.of(config("pekko-raft.http.admin-token-file = \"" + file + "\"")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(file.toString());
  }

  @ParameterizedTest
  @DisplayName("the server needs TLS or a trusted network unless it listens on a loopback address")
  @CsvSource({
    "127.0.0.1, true", "::1, true", "localhost, true", "127.8.8.8, true",
    "0.0.0.0, false", "::, false", "10.1.2.3, false", "192.168.0.1, false"
  })
  void closedUnlessLoopback(String host, boolean isLoopback) {
    var plain = HttpSettings.of(config("pekko-raft.http.admin-token = " + SECRET));
    if (isLoopback) {
      assertThat(plain.requireClosed(host)).isSameAs(plain);
    } else {
      assertThatThrownBy(() -> plain.requireClosed(host))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(host)
          .hasMessageContaining("pekko-raft.trusted-network = on");
    }
    HttpSettings.of(config("pekko-raft.trusted-network = on")).requireClosed(host);
  }
}
