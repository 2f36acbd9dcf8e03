package io.pekkoraft.internal.core.common.files;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class DurableStorageTest {
  private static final Optional<String> HOST = Optional.of("10.1.2.3");
  private static final Optional<String> LOOPBACK = Optional.of("127.0.0.1");
  private static final String CONTAINER =
      """
      11 10 0:2 / /m/memory rw shared:3 - tmpfs none rw
      10 1 0:1 / / rw,relatime master:7 - overlay overlay rw,lowerdir=/a,upperdir=/b
      12 10 8:1 /var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/a /m/empty rw - ext4 /dev/a rw
      13 10 0:3 / /m/disk rw - tmpfs none rw
      14 13 8:2 / /m/disk rw - xfs /dev/b rw
      15 11 8:3 / /m/memory/my\\040disk rw - ext4 /dev/c rw
      16 10 0:4 / /m/shared rw - nfs4 server:/export rw
      """;

  private static Config config(Object directory, String settings) {
    return ConfigFactory.parseString(
            "pekko-raft { data-dir = \"%s\"\n%s }".formatted(directory, settings))
        .withFallback(ConfigFactory.defaultReferenceUnresolved())
        .resolve();
  }

  @ParameterizedTest
  @CsvSource({
    "/m/memory/n1, in memory",
    "/m/empty, emptyDir",
    "/m/shared/n1, network file system",
    "/m/disk2, root file system",
    "/m/disk/../n1, root file system"
  })
  @DisplayName("ephemeral storage is refused, unless the setting or a loopback address allows it")
  void ephemeral(String directory, String kind) {
    var allow = "placement.allow-ephemeral-storage = ";
    assertThatThrownBy(() -> DurableStorage.require(config(directory, ""), HOST, CONTAINER))
        .hasMessageContainingAll(directory, kind, allow + "on");
    assertThatThrownBy(
            () -> DurableStorage.require(config(directory, allow + "off"), LOOPBACK, CONTAINER))
        .hasMessageContaining(kind);
    assertThatThrownBy(
            () -> DurableStorage.require(config(directory, ""), Optional.empty(), CONTAINER))
        .hasMessageContaining(kind);
    DurableStorage.require(config(directory, allow + "on"), HOST, CONTAINER);
    DurableStorage.require(config(directory, ""), LOOPBACK, CONTAINER);
  }

  @Test
  @DisplayName("a volume is accepted, and so is any directory where the mounts are unknown")
  void durable() {
    DurableStorage.require(config("/m/disk/n1", ""), HOST, CONTAINER);
    DurableStorage.require(config("/m/memory/my disk", ""), HOST, CONTAINER);
    DurableStorage.require(config("/m/memory", ""), HOST, "");
  }

  @Test
  @DisplayName("the check covers the directory of the snapshots, and follows links")
  void snapshotsBehindLink(@TempDir Path directory) throws IOException {
    var memory = Files.createDirectory(directory.resolve("memory")).toRealPath();
    var link = Files.createSymbolicLink(directory.resolve("link"), memory);
    var config = config("/m/disk", "snapshots.dir = \"" + link + "/new\"");
    assertThatThrownBy(() ->
            DurableStorage.require(config, HOST, "2 1 0:1 / " + memory + " rw - tmpfs none rw"))
        .hasMessageContainingAll("snapshots.dir", "in memory");
  }

  static ActorSystem<Void> start(String include, String settings) {
    var config =
        ConfigFactory.parseString(
                """
                include "%s"
                pekko.remote.artery.canonical { hostname = "127.0.0.1", port = %d }
                %s
                """
                    .formatted(include, FreePorts.next(), settings))
            .withFallback(ConfigFactory.defaultReferenceUnresolved())
            .resolve();
    return ActorSystem.create(Behaviors.empty(), "default", config);
  }

  static String lineThatKeepsTheData() {
    return "pekko-raft.data-dir = \"" + Path.of("data/journal").toAbsolutePath() + "\"";
  }

  @Test
  @DisplayName("a node of plain groups needs a directory for a peer, but not for a client")
  void plainGroups() {
    var system = start("pekko-raft-node", "");
    try {
      var self = PeerId.of("n1");
      var nodes = Map.of(self, system.address());
      var settings = RaftSettings.create(system);

      RaftGroup.of(system, "remote", nodes, settings);
      assertThatThrownBy(() -> RaftGroup.spawn(system, "g", self, nodes, SumMachine::new, settings))
          .hasMessageContaining(lineThatKeepsTheData());
    } finally {
      system.terminate();
    }
  }

  @Test
  @DisplayName("the check covers a snapshot directory that only the settings of one group name")
  void snapshotsOfOneGroup(@TempDir Path data) throws IOException {
    var memory = Path.of("/dev/shm");
    assumeThat(memory).isDirectory();
    assumeThat(Files.getFileStore(memory).type()).isEqualTo("tmpfs");
    assumeThat(Files.getFileStore(data).type()).isIn("ext4", "xfs", "btrfs");
    var snapshots = Files.createTempDirectory(memory, "snapshots");
    var system =
        start(
            "pekko-raft-node",
            "pekko-raft { data-dir = \"%s\", placement.allow-ephemeral-storage = off }"
                .formatted(data));
    try {
      var self = PeerId.of("n1");
      var nodes = Map.of(self, system.address());
      var own = ConfigFactory.parseMap(Map.of("snapshots.dir", snapshots.toString()));
      var settings = RaftSettings.create(system, own);

      assertThatThrownBy(() -> RaftGroup.spawn(system, "g", self, nodes, SumMachine::new, settings))
          .hasMessageContainingAll("snapshots.dir = " + snapshots, "in memory");
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().join();
      DataDirectory.deleteTree(snapshots);
    }
  }

  @Test
  @DisplayName("a group without an include for nodes logs the directory that it creates")
  void logsNewDirectory(@TempDir Path parent) {
    var directory = parent.resolve("new");
    var system = start("pekko-raft-peers", "pekko-raft.data-dir = \"" + directory + "\"");
    var logger = (Logger) LoggerFactory.getLogger(DurableStorage.class);
    logger.setLevel(Level.INFO);
    try {
      LoggingTestKit.info("Creating the data directory [" + directory + "]")
          .expect(system, () -> RaftGroup.spawn(system, "g", PeerId.setOf("p1"), SumMachine::new));
    } finally {
      logger.setLevel(null);
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().join();
    }
  }

  @Test
  @DisplayName("a temporary data directory is refused unless the node has a loopback address")
  void temporary() {
    var config =
        ConfigFactory.parseString("pekko-raft.temporary-data-dir = on")
            .withFallback(config("/m/disk/n1", ""));
    assertThatThrownBy(() -> DurableStorage.require(config, HOST, CONTAINER))
        .hasMessageContaining("only in tests");
    DurableStorage.require(config, LOOPBACK, CONTAINER);
  }
}
