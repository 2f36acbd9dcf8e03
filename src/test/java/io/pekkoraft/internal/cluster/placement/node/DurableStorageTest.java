package io.pekkoraft.internal.cluster.placement.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DurableStorageTest {
  private static final String HOST = "10.1.2.3";
  private static final String CONTAINER =
      """
      11 10 0:2 / /m/memory rw shared:3 - tmpfs none rw
      10 1 0:1 / / rw,relatime master:7 - overlay overlay rw,lowerdir=/a,upperdir=/b
      12 10 8:1 /var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/a /m/empty rw - ext4 /dev/a rw
      13 10 0:3 / /m/disk rw - tmpfs none rw
      14 13 8:2 / /m/disk rw - xfs /dev/b rw
      15 11 8:3 / /m/memory/my\\040disk rw - ext4 /dev/c rw
      """;

  private static Config config(Object directory, String settings) {
    return ConfigFactory.parseString(
            "pekko-raft { data-dir = \"%s\"\n%s }".formatted(directory, settings))
        .withFallback(ConfigFactory.defaultReference());
  }

  @ParameterizedTest
  @CsvSource({
    "/m/memory/n1, in memory",
    "/m/empty, emptyDir",
    "/m/disk2, root file system",
    "/m/disk/../n1, root file system"
  })
  @DisplayName("ephemeral storage is refused, unless the setting or a loopback address allows it")
  void ephemeral(String directory, String kind) {
    var allow = "placement.allow-ephemeral-storage = ";
    assertThatThrownBy(() -> DurableStorage.require(config(directory, ""), HOST, CONTAINER))
        .hasMessageContainingAll(directory, kind, allow + "on");
    assertThatThrownBy(
            () -> DurableStorage.require(config(directory, allow + "off"), "127.0.0.1", CONTAINER))
        .hasMessageContaining(kind);
    DurableStorage.require(config(directory, allow + "on"), HOST, CONTAINER);
    DurableStorage.require(config(directory, ""), "127.0.0.1", CONTAINER);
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

  @Test
  @DisplayName("a storing node of a cluster does not start on the default directory")
  void defaultDirectory() {
    var config =
        ConfigFactory.parseString(
                """
                include "pekko-raft"
                pekko.actor.provider = cluster
                pekko.remote.artery.canonical { hostname = "127.0.0.1", port = %d }
                """
                    .formatted(FreePorts.next()))
            .withFallback(ConfigFactory.defaultReferenceUnresolved())
            .resolve();
    assertThatThrownBy(() -> ActorSystem.create(Behaviors.empty(), "default", config).terminate())
        .hasStackTraceContaining("pekko-raft.data-dir has its default");
  }

  @Test
  @DisplayName("a temporary data directory is refused unless the node has a loopback address")
  void temporary() {
    var config =
        ConfigFactory.parseString("pekko-raft.temporary-data-dir = on")
            .withFallback(config("/m/disk/n1", ""));
    assertThatThrownBy(() -> DurableStorage.require(config, HOST, CONTAINER))
        .hasMessageContaining("only in tests");
    DurableStorage.require(config, "127.0.0.1", CONTAINER);
  }
}
