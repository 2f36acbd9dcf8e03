package io.pekkoraft.internal.core.common.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryTest {
  @TempDir Path temporary;

  private static String mode(Path directory) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(directory));
  }

  @Test
  @DisplayName("only the owner can read a new directory and its new parents")
  void newDirectoryIsPrivate() throws IOException {
    DataDirectory.create(temporary.resolve("data/journal"));

    assertThat(mode(temporary.resolve("data"))).isEqualTo("rwx------");
    assertThat(mode(temporary.resolve("data/journal"))).isEqualTo("rwx------");
  }

  @Test
  @DisplayName("an existing directory keeps its mode")
  void existingDirectoryKeepsMode() throws IOException {
    var shared = Files.createDirectory(temporary.resolve("shared"));
    Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxr-x---"));

    DataDirectory.create(shared);
    DataDirectory.create(shared.resolve("p1"));

    assertThat(mode(shared)).isEqualTo("rwxr-x---");
    assertThat(mode(shared.resolve("p1"))).isEqualTo("rwx------");
  }

  @Test
  @DisplayName("creation fails if a file has the name of the directory or of a parent")
  void fileInsteadOfDirectory() throws IOException {
    var file = Files.createFile(temporary.resolve("file"));

    assertThatThrownBy(() -> DataDirectory.create(file)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> DataDirectory.create(file.resolve("below")))
        .isInstanceOf(IOException.class);
  }
}
