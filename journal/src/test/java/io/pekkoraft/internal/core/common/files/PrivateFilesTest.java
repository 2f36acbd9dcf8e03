package io.pekkoraft.internal.core.common.files;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.store.javadsl.RaftStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that other users of the operating system cannot read the data of a node, its backups or its
 * archive. The tests start with directories or files that all users may read, as they might be
 * after an operator has created or copied them.
 */
@FullTier
class PrivateFilesTest {
  @TempDir Path root;

  @Test
  @DisplayName("other users can read no file of a node, its backup or its archive")
  void newFiles() throws Exception {
    for (var name : List.of("node", "backup", "archive")) {
      openToAll(Files.createDirectory(root.resolve(name)));
    }
    try (var systems = new PersistenceSystems(root, 1)) {
      var settings = "pekko-raft.archive { interval = 200ms, location = \"%s\" }";
      var system = systems.start("node", settings.formatted(root.resolve("archive")));
      await(Notebook.write(system, "memo", "a"));
      var backups = RaftStore.get(system).backups();
      await(backups.create(root.resolve("backup")));
      awaitValue(() -> backups.archive().orElseThrow().newest(), Optional::isPresent);
    }

    assertThat(readableByOthers(root)).isEmpty();
  }

  @Test
  @DisplayName("a node closes the log and the databases that a copy has left open")
  void foundFiles() throws Exception {
    write("a");
    try (var all = Files.walk(root)) {
      for (var path : all.toList()) {
        openToAll(path);
      }
    }

    write("b");

    assertThat(readableByOthers(root.resolve("node")))
        .as("only markers without data")
        .allMatch(file -> file.toFile().length() < 200 && !file.toString().endsWith(".segment"));
  }

  private void write(String text) throws Exception {
    try (var systems = new PersistenceSystems(root, 1)) {
      await(Notebook.write(systems.start("node", ""), "memo", text));
    }
  }

  private static void openToAll(Path path) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private static List<Path> readableByOthers(Path directory) throws IOException {
    var files = new ArrayList<Path>();
    try (var entries = Files.list(directory)) {
      for (var entry : entries.toList()) {
        if (PosixFilePermissions.toString(Files.getPosixFilePermissions(entry))
            .endsWith("------")) {
          continue;
        } else if (Files.isDirectory(entry)) {
          files.addAll(readableByOthers(entry));
        } else if (Files.size(entry) > 0) {
          files.add(entry);
        }
      }
    }
    return files;
  }
}
