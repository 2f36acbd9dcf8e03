package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the copies of data directories that are described in docs/operations/backup.md. */
class BackupTest {
  @TempDir Path directory;

  private static void copy(Path from, Path to) {
    try (var files = Files.walk(from)) {
      for (var file : (Iterable<Path>) files::iterator) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void delete(Path directory) throws IOException {
    try (var files = Files.walk(directory)) {
      for (var file : (Iterable<Path>) files.sorted(Comparator.reverseOrder())::iterator) {
        Files.delete(file);
      }
    }
  }

  private static void writeKeysAndSnapshot(Path data) {
    try (var server = DemoServer.start(data)) {
      server.http().putWithRetries("/kv/before-the-snapshot", "1");
      server.http().send("POST", "/raft/snapshot", BodyPublishers.noBody()).is(200);
      server.http().putWithRetries("/kv/after-the-snapshot", "2");
    }
  }

  @Test
  @DisplayName("a copy of a stopped group's directory restores the state at the time of the copy")
  void restores() throws Exception {
    var data = directory.resolve("data");
    var backup = directory.resolve("backup");
    writeKeysAndSnapshot(data);
    copy(data, backup);
    try (var server = DemoServer.start(data)) {
      server.http().putWithRetries("/kv/after-the-backup", "3");
    }

    delete(data);
    copy(backup, data);
    try (var server = DemoServer.start(data)) {
      var http = server.http();
      assertThat(http.get("/kv/before-the-snapshot").is(200).text()).isEqualTo("1");
      assertThat(http.get("/kv/after-the-snapshot").is(200).text()).isEqualTo("2");
      http.get("/kv/after-the-backup").is(404);
      http.putWithRetries("/kv/after-the-restore", "4");
    }
  }

  @Test
  @DisplayName(
      "if a copy lacks the journal's segments, the start fails instead of creating a new group")
  void incompleteCopy() throws Exception {
    var data = directory.resolve("data");
    writeKeysAndSnapshot(data);
    try (var files = Files.newDirectoryStream(data, "*.segment")) {
      for (var file : files) {
        Files.delete(file);
      }
    }
    assertThatThrownBy(() -> DemoServer.start(data)).hasMessageContaining("has no valid segment");
  }
}
