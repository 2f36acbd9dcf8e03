package io.pekkoraft.internal.core.common.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FormatMarkerTest {
  @TempDir Path directory;

  @Test
  @DisplayName("a directory keeps its mode when its version is raised")
  void raise() throws Exception {
    FormatMarker.claim(directory, FormatMarker.Mode.CLUSTER);
    FormatMarker.raise(directory, 99);

    assertThat(Files.readString(directory.resolve(FormatMarker.FILE))).contains(":99", "CLUSTER");
  }
}
