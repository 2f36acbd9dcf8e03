package io.pekkoraft.internal.core.common.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class DirectorySizeTest {
  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Java can't tell hard links apart there")
  @DisplayName("a checkpoint does not double the size of the data")
  void hardLinks(@TempDir Path directory) throws IOException {
    var table = Files.write(directory.resolve("1.sst"), new byte[100]);
    var checkpoint = Files.createDirectory(directory.resolve("checkpoint"));
    Files.createLink(checkpoint.resolve("1.sst"), table);
    Files.write(checkpoint.resolve("MANIFEST-1"), new byte[10]);

    assertThat(DirectorySize.of(directory.toFile())).isEqualTo(110);
  }
}
