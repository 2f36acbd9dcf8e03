package io.pekkoraft.internal.core.common.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ChildJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryLockTest {
  @TempDir Path temporary;
  private Path directory;

  @BeforeEach
  void create() throws IOException {
    directory = Files.createDirectory(temporary.resolve("data"));
  }

  /** Runs in a second JVM: tries to take the lock, and prints "taken" or "refused". */
  static final class OtherProcess {
    public static void main(String[] args) throws Exception {
      System.out.print(DirectoryLock.take(Path.of(args[0])).isPresent() ? "taken" : "refused");
    }
  }

  @Test
  @DisplayName("a refused attempt in the same process does not release the lock")
  void refusedInTheSameProcess() throws Exception {
    var lock = DirectoryLock.take(directory).orElseThrow();
    var link = Files.createSymbolicLink(temporary.resolve("link"), directory);

    assertThat(DirectoryLock.take(directory)).isEmpty();
    assertThat(DirectoryLock.takeExisting(directory)).isEmpty();
    assertThat(DirectoryLock.take(link)).isEmpty();
    assertThat(tryLockInAnotherProcess()).isEqualTo("refused");

    lock.close();
    assertThat(tryLockInAnotherProcess()).isEqualTo("taken");
    DirectoryLock.take(directory).orElseThrow().close();
  }

  private String tryLockInAnotherProcess() throws Exception {
    var process =
        ChildJvm.process(
                "-cp",
                System.getProperty("java.class.path"),
                OtherProcess.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .start();
    try (var output = process.getInputStream()) {
      assertThat(process.waitFor(30, TimeUnit.SECONDS))
          .as("the other process has ended within 30 seconds")
          .isTrue();
      return new String(output.readAllBytes());
    } finally {
      process.destroyForcibly();
    }
  }
}
