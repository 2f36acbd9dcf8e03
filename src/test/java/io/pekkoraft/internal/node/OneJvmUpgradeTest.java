package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.mutants.NextRelease;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** This build and the {@link NextRelease} take turns on the data directory of one JVM. */
@FullTier
class OneJvmUpgradeTest {
  @TempDir Path directory;

  @Test
  @DisplayName("one JVM can be rolled back until its upgrade is finalized")
  void rollsBackUntilFinalized() throws Exception {
    var next = NextRelease.compileTo(directory.resolve("next"));
    run(directory, "old,");
    runIn(next, "new,");
    assertThat(run(directory, "old,")).isEqualTo("old,new,old,");

    runIn(next, "finalize");

    assertThat(NextRelease.hasNewEvent(directory.resolve("data"))).isTrue();
    assertThatThrownBy(() -> run(directory, "old,"))
        .hasMessageContaining("has format version " + NextRelease.VERSION);
  }

  private void runIn(String build, String note) throws Exception {
    var log = directory.resolve("log");
    var process =
        ChildJvm.process(
                "-cp",
                build + File.pathSeparator + System.getProperty("java.class.path"),
                getClass().getName(),
                directory.toString(),
                note)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(process.onExit().get(2, TimeUnit.MINUTES).exitValue())
          .as("%s", Files.readString(log))
          .isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  public static void main(String[] arguments) throws Exception {
    run(Path.of(arguments[0]), arguments[1]);
  }

  private static String run(Path directory, String note) throws Exception {
    try (var systems = new PersistenceSystems(directory)) {
      var system = systems.start("data", "");
      if (note.equals("finalize")) {
        await(Node.get(system).ready());
        await(Node.get(system).placement().upgrade().finalizeUpgrade());
      }
      return await(Notebook.write(system, "Note|1", note));
    }
  }
}
