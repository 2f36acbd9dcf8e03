package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.mutants.NextRelease;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the upgrade and the rollback of an event store that runs in a single JVM. The current code
 * and {@link NextRelease}, a modified copy that supports one more format version, run alternately
 * on the same data directory.
 */
@FullTier
class OneJvmUpgradeTest {
  @TempDir Path directory;

  @Test
  @DisplayName(
      "one JVM can be rolled back until its upgrade is finalized, which its archive records")
  void rollsBackUntilFinalized() throws Exception {
    var next = NextRelease.compileTo(directory.resolve("next"));
    run(directory, "old,");
    runIn(next, "new,");
    assertThat(run(directory, "old,")).isEqualTo("old,new,old,");

    runIn(next, "finalize");

    assertThat(NextRelease.hasNewEvent(directory.resolve("data"))).isTrue();
    assertThatThrownBy(() -> run(directory, "old,"))
        .hasMessageContaining("has format version " + NextRelease.VERSION);
    assertThatThrownBy(() -> FormatMarker.check(directory.resolve("restored")))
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
    var directory = Path.of(arguments[0]);
    if (arguments[1].equals("finalize")) {
      finalizeAndRestore(directory);
    } else {
      run(directory, arguments[1]);
    }
  }

  private static String run(Path directory, String note) throws Exception {
    try (var systems = new PersistenceSystems(directory)) {
      return await(Notebook.write(systems.start("data", ""), "Note|1", note));
    }
  }

  private static void finalizeAndRestore(Path directory) throws Exception {
    var archive = directory.resolve("archive").toString();
    try (var systems = new PersistenceSystems(directory)) {
      var system =
          systems.start(
              "data", "pekko-raft.archive { interval = 100ms, location = \"" + archive + "\" }");
      await(Node.get(system).ready());
      awaitArchived(system); // The base backup has the old version.
      assertThat(await(ClusterRaft.get(system).finalizeUpgrade()))
          .isEqualTo(FormatVersions.SUPPORTED.newest());
      await(Notebook.write(system, "Note|1", "finalized"));
      awaitArchived(system);
    }
    Shell.run("backup", "restore", archive, directory.resolve("restored").toString()).exits(0);
  }

  private static void awaitArchived(ActorSystem<?> system) throws Exception {
    var now = Instant.now();
    awaitValue(
        () -> RaftStore.get(system).backups().archive().orElseThrow(),
        it -> it.newest().filter(now::isBefore).isPresent());
  }
}
