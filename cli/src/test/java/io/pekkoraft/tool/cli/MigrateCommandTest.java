package io.pekkoraft.tool.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@code migrate from-jdbc} handles the JDBC URL in the environment variable {@code
 * PEKKO_RAFT_JDBC_URL}, by running the command in a separate JVM. The tests need no database,
 * because the driver rejects each of the URLs before it connects.
 */
@FullTier
class MigrateCommandTest {
  @Test
  @DisplayName("the password of a malformed URL is not printed")
  void malformedUrl() throws Exception {
    assertThat(outputWith("jdbc:postgresql://127.0.0.1?user=shop&password=secret"))
        .contains("Unable to parse")
        .doesNotContain("secret");
  }

  @Test
  @DisplayName("the URL in the environment reaches the driver unchanged")
  void dollarSigns() throws Exception {
    assertThat(outputWith("jdbc:postgresql://127.0.0.1/shop?sslmode=a$$b")).contains("a$$b");
  }

  private static String outputWith(String url) throws Exception {
    var command =
        ChildJvm.process(
            "-cp",
            System.getProperty("java.class.path"),
            Main.class.getName(),
            "migrate",
            "from-jdbc",
            "--config=unread.conf");
    command.environment().put("PEKKO_RAFT_JDBC_URL", url);
    var process = command.redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).isEqualTo(ExitCode.FAILED);
    return output;
  }
}
