package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.tool.cli.Main.Arguments;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArgumentsTest {
  private static final String[] DECODED_IN_C_LOCALE = {"put", "k\uFFFD\uFFFDy", "plain"};

  @TempDir private Path directory;

  private Path writeCommandLine(byte[] key) throws IOException {
    var file = directory.resolve("cmdline");
    Files.write(file, "java\0-jar\0pekko-raft.jar\0put\0".getBytes(StandardCharsets.UTF_8));
    Files.write(file, key, StandardOpenOption.APPEND);
    return Files.writeString(file, "\0plain\0", StandardOpenOption.APPEND);
  }

  @Test
  @DisplayName(
      "arguments that the C locale made unreadable are restored from the process's command line")
  void restoresUnreadableArguments() throws IOException {
    var utf8File = writeCommandLine("k\u00e9y".getBytes(StandardCharsets.UTF_8));
    assertThat(Arguments.restore(DECODED_IN_C_LOCALE, utf8File))
        .containsExactly("put", "k\u00e9y", "plain");
  }

  @Test
  @DisplayName("arguments that can't be restored are rejected")
  void rejectsUnrestorableArguments() throws IOException {
    var latin1File = writeCommandLine("k\u00e9y".getBytes(StandardCharsets.ISO_8859_1));
    for (var file : new Path[] {latin1File, directory.resolve("none")}) {
      assertThatThrownBy(() -> Arguments.restore(DECODED_IN_C_LOCALE, file))
          .isInstanceOfSatisfying(
              CommandException.class,
              failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.USAGE))
          .hasMessageContaining("LC_ALL=C.UTF-8");
    }
  }

  @Test
  @DisplayName("readable arguments are kept, even if the process's command line is unknown")
  void keepsReadableArguments() {
    String[] readable = {"put", "key"};
    assertThat(Arguments.restore(readable, directory.resolve("none"))).isEqualTo(readable);
  }
}
