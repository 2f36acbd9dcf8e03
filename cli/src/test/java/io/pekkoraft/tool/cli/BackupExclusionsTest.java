package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.recovery.backup.BackupExclusions;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.javadsl.RaftGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code ctl backup} during a rolling upgrade, when some nodes cannot report their groups.
 */
@FullTier
class BackupExclusionsTest {
  @TempDir Path directory;
  @AutoClose private ClusterNodes nodes;

  @BeforeEach
  void start() throws Exception {
    nodes = new ClusterNodes(directory, "");
    nodes.startThree();
    nodes.initAll();
    var group = RaftGroup.spawn(nodes.system("n1"), "sum", PeerId.setOf("p1"), SumMachine::new);
    await(group.propose(new SumMachine.Add(1)));
  }

  private String[] backup(int port, String name, String... options) {
    var command =
        Stream.of(
            "ctl", "backup", directory.resolve(name).toString(), "-e", "http://127.0.0.1:" + port);
    return Stream.concat(command, Stream.of(options)).toArray(String[]::new);
  }

  @Test
  @DisplayName("a reachable node that does not report its plain groups must be excluded by name")
  void otherNodeIsOld() throws Exception {
    RaftNode.get(nodes.system("n3"))
        .serve(
            "raft-plain-groups/1",
            (_, _) -> CompletableFuture.failedStage(new IllegalStateException("no such service")));
    var port =
        await(RaftManagement.bind(nodes.system("n1"), "127.0.0.1", 0)).localAddress().getPort();

    assertThat(Shell.run(backup(port, "first", "--without-node=n2")).exits(ExitCode.FAILED).err())
        .contains("--without-node n3");
    assertThat(Shell.run(backup(port, "first", "--without-node=n2,n3")).exits(0).out())
        .contains("group sum");
    assertThat(
            Shell.run(backup(port, "second", "--without-node=n3", "--without-group=sum"))
                .exits(0)
                .out())
        .doesNotContain("group sum");
  }

  @Test
  @DisplayName("if a node of 0.4.0 sends the backup, all other nodes must be excluded by name")
  void contactedNodeIsOld() throws Exception {
    var system = nodes.system("n1");
    awaitUntil(() -> await(ClusterMonitor.get(system).status()).nodes().size() == 3);
    var status = AdminJson.write(await(ClusterMonitor.get(system).status()));
    byte[] frames;
    try (var stream = BackupNode.get(system).stream(BackupExclusions.NONE)) {
      frames = stream.readAllBytes();
    }
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          var isBackup = exchange.getRequestURI().getPath().equals("/raft/backup");
          exchange
              .getResponseHeaders()
              .add("Content-Type", isBackup ? BackupNode.MEDIA_TYPE : "application/json");
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write(isBackup ? frames : status);
          exchange.close();
        });
    server.start();
    try {
      var port = server.getAddress().getPort();

      assertThat(Shell.run(backup(port, "backup")).exits(ExitCode.FAILED).err())
          .contains("n1 runs release 0.4.0", "--without-node n2,n3");
      assertThat(directory.resolve("backup")).doesNotExist();
      assertThat(Shell.run(backup(port, "backup", "--without-node=n2,n3")).exits(0).out())
          .contains("is complete");
    } finally {
      server.stop(0);
    }
  }
}
