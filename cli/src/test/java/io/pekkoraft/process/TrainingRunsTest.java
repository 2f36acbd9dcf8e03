package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LongRun;
import io.pekkoraft.tool.cli.TrainingRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the programs from which the AOT caches are created, without creating the caches. */
@Processes
class TrainingRunsTest {
  @LongRun
  @ParameterizedTest
  @ValueSource(classes = {shop.Training.class, scheduler.Training.class, metadata.Training.class})
  @DisplayName("a sample's training run exits by itself, and writes to no configured directory")
  void sample(Class<?> training, @TempDir Path directory) throws Exception {
    run(training, List.of(ShopNode.RESOURCES.toString()), directory);
  }

  @Test
  @DisplayName("the command's training run talks to its own demo, and leaves no file")
  void command(@TempDir Path directory) throws Exception {
    assertThat(run(TrainingRun.class, List.of(), directory)).containsPattern("PEER +ROLE +TERM");
  }

  private static String run(Class<?> main, List<String> classPath, Path directory)
      throws Exception {
    var own = Files.createDirectory(directory.resolve("own"));
    var log = directory.resolve("log");
    var options =
        List.of(
            "-Duser.home=" + own,
            "-Dpekko-raft.data-dir=" + own.resolve("data"),
            "-Dpekko-raft.temporary-data-dir=off");
    var builder =
        new ProcessBuilder(Jvm.command(options, classPath, main))
            .directory(own.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("HOME", own.toString());
    builder.environment().put("ARCHIVE", own.resolve("archive").toString());
    var process = builder.start();
    try {
      assertThat(process.waitFor()).as(() -> Host.run("cat", log.toString())).isZero();
    } finally {
      process.destroyForcibly();
    }
    assertThat(own).isEmptyDirectory();
    return Files.readString(log);
  }
}
