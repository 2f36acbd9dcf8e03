package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.internal.core.raft.wal.JournalFixture.open;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalLockTest {
  @TempDir Path directory;

  @Test
  @DisplayName("a process can't open a directory twice, and the error says what to do")
  void sameProcess() {
    try (Wal first = open(directory)) {
      assertThatThrownBy(() -> open(directory))
          .isInstanceOf(WalException.NotOpened.class)
          .hasMessageContaining(directory.toString())
          .hasMessageContaining("is in use by another process")
          .hasMessageContaining("pekko-raft.data-dir");
      JournalFixture.append(first, "a", 1, 1);
    }
    open(directory).close();
  }

  @Test
  @FullTier
  @DisplayName("a directory in use by another process is refused until that process closes it")
  void otherProcess() throws Exception {
    try (Wal wal = open(directory)) {
      JournalFixture.append(wal, "a", 1, 1);
      assertThat(outputOfOtherProcess())
          .contains(directory.toString())
          .contains("is in use by another process");
    }
    assertThat(outputOfOtherProcess()).contains("opened");
  }

  @Test
  @DisplayName("if the directory can't be created, the error names it")
  void notADirectory() throws IOException {
    Path file = Files.createFile(directory.resolve("file"));

    assertThatThrownBy(() -> open(file.resolve("below")))
        .isInstanceOf(WalException.NotOpened.class)
        .hasMessageContaining(file.resolve("below").toString());
  }

  private String outputOfOtherProcess() throws Exception {
    Path output = directory.resolveSibling(directory.getFileName() + ".output");
    Process process =
        ChildJvm.process(
                "-cp",
                System.getProperty("java.class.path"),
                OtherProcess.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(30, TimeUnit.SECONDS))
          .as("the other process has ended within 30 seconds")
          .isTrue();
      return Files.readString(output, StandardCharsets.UTF_8);
    } finally {
      process.destroyForcibly();
      Files.deleteIfExists(output);
    }
  }
}
