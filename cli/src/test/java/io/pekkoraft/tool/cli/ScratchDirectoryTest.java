package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.recovery.backup.ScratchArea;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScratchDirectoryTest {
  @TempDir Path parent;

  private static Path fill(ScratchArea scratch) {
    scratch.files().append(scratch.directory().resolve("data"), Bytes.wrap(new byte[1]));
    return scratch.directory();
  }

  private static Path age(Path directory) {
    assertThat(directory.toFile().setLastModified(1000)).isTrue();
    return directory;
  }

  @Test
  @DisplayName("only the user can read the directory, and it is deleted after its use")
  void isPrivate() {
    new ScratchDirectory(parent)
        .use(scratch -> {
          assertThatCode(() ->
                  assertThat(Files.getPosixFilePermissions(fill(scratch)))
                      .isEqualTo(PosixFilePermissions.fromString("rwx------")))
              .doesNotThrowAnyException();
          return scratch;
        });

    assertThat(parent).isEmptyDirectory();
  }

  @Test
  @DisplayName("data that does not fit is rejected with advice, and the directory is deleted")
  void noRoom() {
    assertThatThrownBy(() ->
            new ScratchDirectory(parent)
                .use(scratch -> {
                  fill(scratch);
                  scratch.requireRoom().accept(1L << 60);
                  return scratch;
                }))
        .hasMessageContainingAll("more of free space", "--scratch-dir");

    assertThat(parent).isEmptyDirectory();
  }

  @Test
  @DisplayName("a command deletes the directory of a killed one, but not that of a running one")
  void abandoned() throws Exception {
    var killed = age(Files.createDirectory(parent.resolve(ScratchDirectory.PREFIX + "1")));
    var unrelated = age(Files.createDirectory(parent.resolve("other")));

    new ScratchDirectory(parent)
        .use(running -> {
          var own = age(fill(running));
          new ScratchDirectory(parent).use(ScratchArea::directory);
          return assertThat(own.resolve("data")).exists();
        });

    assertThat(killed).doesNotExist();
    assertThat(unrelated).exists();
  }

  /** A command that has restored data, and is then blocked forever. */
  static final class Blocked {
    private Blocked() {}

    public static void main(String[] arguments) {
      new ScratchDirectory(Path.of(arguments[0]))
          .use(scratch -> {
            fill(scratch);
            System.out.println("filled");
            return new CompletableFuture<Void>().join();
          });
    }
  }

  @Test
  @FullTier
  @DisplayName("SIGTERM deletes the directory, even if the command does not stop")
  void terminated() throws Exception {
    var process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Blocked.class.getName(),
                parent.toString())
            .redirectErrorStream(true)
            .start();
    try (var output = process.inputReader()) {
      assertThat(output.lines().anyMatch("filled"::equals)).isTrue();
      assertThat(parent).isNotEmptyDirectory();

      process.toHandle().destroy();
      process.waitFor();

      assertThat(parent).isEmptyDirectory();
    } finally {
      process.destroyForcibly();
    }
  }
}
