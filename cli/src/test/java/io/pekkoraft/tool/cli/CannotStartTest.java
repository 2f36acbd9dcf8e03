package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.files.DirectoryLock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a process that cannot start prints one line that gives the cause and what to do about
 * it.
 */
@FullTier
class CannotStartTest {
  @TempDir private Path data;
  private int nodePort = FreePorts.next();

  /** 0 selects a free port. */
  private int httpPort;

  private static ServerSocket occupyPort() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  /** Starts a node that fails, and returns its error. */
  private String startupError(String... extraArguments) {
    var node =
        new String[] {
          "node",
          "--id=n1",
          "--cluster=n1=127.0.0.1:" + nodePort,
          "--http=127.0.0.1:" + httpPort,
          "--data=" + data
        };
    var failed = Shell.run(node, extraArguments).exits(ExitCode.FAILED);
    assertThat(failed.err().lines()).singleElement().asString().startsWith("The node can't start");
    return failed.err();
  }

  @Test
  @DisplayName("if the port for other nodes is in use, the error names the port and --cluster")
  void reportsNodePortInUse() throws IOException {
    try (var taken = occupyPort()) {
      nodePort = taken.getLocalPort();
      assertThat(startupError())
          .contains("127.0.0.1:" + taken.getLocalPort() + " for the other nodes", "--cluster");
    }
  }

  @Test
  @DisplayName("if the port for clients is in use, the error names the port and --http")
  void reportsHttpPortInUse() throws IOException {
    try (var taken = occupyPort()) {
      httpPort = taken.getLocalPort();
      assertThat(startupError())
          .contains("127.0.0.1:" + taken.getLocalPort() + " for clients", "--http");
    }
  }

  @Test
  @DisplayName("if the data directory is in use, the error names the directory")
  void reportsDirectoryInUse() throws IOException {
    try (var lock = DirectoryLock.take(data).orElseThrow()) {
      assertThat(lock).isNotNull();
      assertThat(startupError()).contains(data.toString(), "is in use by another process");
    }
  }

  @Test
  @DisplayName(
      "if the demo's data directory is in use, the error names the directory and its setting")
  void demoReportsDirectoryInUse() throws IOException {
    try (var lock = DirectoryLock.take(data).orElseThrow()) {
      assertThat(lock).isNotNull();
      assertThat(
              Shell.run("demo", "--port=0", "--data=" + data).exits(ExitCode.FAILED).err().lines())
          .singleElement()
          .asString()
          .startsWith("The demo can't start: ")
          .contains("in use by another process", data.toString(), "pekko-raft.data-dir");
    }
  }

  @Test
  @DisplayName("if the data directory lacks its format version, the error names the directory")
  void reportsMissingFormat() throws IOException {
    Files.createFile(data.resolve("journal.manifest"));
    assertThat(startupError()).contains(data.toString(), "an incomplete copy");
  }

  @Test
  @DisplayName("if the replicated journal can't start with the actor system, the error says why")
  void reportsReplicatedJournal() throws IOException {
    try (var lock = DirectoryLock.take(data).orElseThrow()) {
      assertThat(lock).isNotNull();
      assertThat(startupError("--sharding"))
          .contains(data.toString(), "is in use by another process");
    }
  }
}
