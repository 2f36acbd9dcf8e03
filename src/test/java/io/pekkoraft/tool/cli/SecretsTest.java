package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests how {@code ctl} reads the admin token, and that it prints no secret. */
class SecretsTest {
  private static final String TOKEN = "0123456789abcdef0123";
  private static final String PROBLEM = "{\"status\": STATUS, \"detail\": \"No.\"}";

  @Test
  @DisplayName("white space and a byte order mark around the token are ignored")
  void stripsToken() throws IOException {
    try (var node = StubServer.start(() -> 404, PROBLEM)) {
      for (var saved : List.of(TOKEN + "\n", " " + TOKEN + "\r\n", "\uFEFF" + TOKEN)) {
        var outcome = Shell.run("ctl", "-e", node.endpoint(), "--token", saved, "members");
        assertThat(outcome.err()).doesNotContain(TOKEN);
        assertThat(node.lastHeaders().get("Authorization")).containsExactly("Bearer " + TOKEN);
      }
    }
  }

  @Test
  @DisplayName("an invalid token, or a password in an endpoint, is rejected but not printed")
  void printsNoSecret() throws IOException {
    try (var node = StubServer.start(() -> 404, PROBLEM)) {
      var twoLines = Shell.run("ctl", "-e", node.endpoint(), "--token", TOKEN + "\nx", "members");
      assertThat(twoLines.err()).doesNotContain(TOKEN).contains("may only have letters");
      for (var endpoint :
          List.of(
              node.endpoint().replace("//", "//ann:" + TOKEN + "@"),
              node.endpoint() + "/#token=" + TOKEN)) {
        assertThat(Shell.run("ctl", "-e", endpoint, "members").exits(ExitCode.USAGE).err())
            .doesNotContain(TOKEN)
            .contains("is not an endpoint");
      }
    }
  }
}
