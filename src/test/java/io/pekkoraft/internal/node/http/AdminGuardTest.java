package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;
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
    assertThat(AdminGuard.refusal(new AdminGuard(Optional.empty()).addTo(request))).isEmpty();
  }

  @Test
  @DisplayName("the token from the settings or a file is accepted, and any other is rejected")
  void tokens() throws IOException {
    var inline = "pekko-raft.http.admin-token = \"" + SECRET + "\"";
    var file = Files.writeString(directory.resolve("token"), SECRET + "\n");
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
  @DisplayName("the server needs a token unless it listens on a loopback address")
  @CsvSource({
    "127.0.0.1, true", "::1, true", "localhost, true", "127.8.8.8, true",
    "0.0.0.0, false", "::, false", "10.1.2.3, false", "192.168.0.1, false"
  })
  void tokenUnlessLoopback(String host, boolean isLoopback) {
    var withoutToken = HttpSettings.of(config(""));
    if (isLoopback) {
      assertThat(withoutToken.requireTokenUnlessLoopback(host)).isSameAs(withoutToken);
    } else {
      assertThatThrownBy(() -> withoutToken.requireTokenUnlessLoopback(host))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(host)
          .hasMessageContaining("pekko-raft.http.admin-token");
    }
    HttpSettings.of(config("pekko-raft.http.admin-token = " + SECRET))
        .requireTokenUnlessLoopback(host);
  }
}
