package io.pekkoraft.internal.core.raft.snapshotfile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class LargeSnapshotTest {
  private static final long TIMEOUT_MINUTES = 10;

  @TempDir(factory = TempDirInTarget.class)
  private Path directory;

  @Test
  @DisplayName(
      "with a heap of 64 MiB, a snapshot of 128 MiB is taken, sent and installed"
          + " without an election")
  void installsSnapshotLargerThanHeap() throws IOException, InterruptedException {
    var output = directory.resolve("output.txt").toFile();
    var process =
        ChildJvm.process(
                "-Xmx64m",
                "-cp",
                System.getProperty("java.class.path"),
                LargeSnapshotProcess.class.getName(),
                directory.toString(),
                "128")
            .redirectErrorStream(true)
            .redirectOutput(output)
            .start();
    try {
      assertThat(process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES))
          .as(() -> "ended within " + TIMEOUT_MINUTES + " min; output: " + contentOf(output))
          .isTrue();
    } finally {
      process.destroyForcibly().waitFor();
    }
    assertThat(output).content().containsPattern("done with a heap of \\d\\d MiB");
    assertThat(process.exitValue()).isZero();
  }
}
