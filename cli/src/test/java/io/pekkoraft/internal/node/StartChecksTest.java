package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import io.pekkoraft.LongRun;
import io.pekkoraft.Notebook;
import io.pekkoraft.PeerId;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the checks that a node performs when it starts. For example, the data directory must have
 * been created for the same mode (single JVM or cluster), and the data of the event store must not
 * be newer than its Raft log.
 */
@FullTier
class StartChecksTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  @TempDir Path directory;
  @AutoClose private PersistenceSystems systems;

  @BeforeEach
  void create() {
    systems = new PersistenceSystems(directory, 3);
  }

  private static void writeFifty(ActorSystem<?> system, String expected, String... texts)
      throws Exception {
    for (var state :
        IntStream.range(0, 50)
            .mapToObj(i -> Notebook.write(system, "Cart|" + i * 7919, texts))
            .toList()) {
      assertThat(await(state)).isEqualTo(expected);
    }
  }

  private static void checkpoint(ActorSystem<?> system) throws Exception {
    for (var group : JournalNode.get(system).store().groups()) {
      for (var peer : group.admin().peers()) {
        await(group.admin().takeSnapshot(peer, Notebook.TIMEOUT));
      }
    }
  }

  private List<ActorSystem<Void>> startCluster() {
    return NODES.stream().map(name -> systems.startNode(name, "store", "")).toList();
  }

  private Shell.Outcome journal(String command, String... directories) {
    var paths = Stream.of(directories).map(name -> directory.resolve(name).toString());
    return Shell.run(Stream.concat(Stream.of("journal", command), paths).toArray(String[]::new));
  }

  private void copy(String from, String to) throws Exception {
    var source = directory.resolve(from);
    try (var files = Files.walk(source)) {
      for (var file : files.toList()) {
        Files.copy(file, directory.resolve(to).resolve(source.relativize(file)));
      }
    }
  }

  private List<Path> databasesOf(String node) throws Exception {
    try (var files = Files.walk(directory.resolve(node + "/state"))) {
      return files.filter(file -> file.endsWith("CURRENT")).map(Path::getParent).toList();
    }
  }

  private void moveStore(String from, String to) throws Exception {
    Files.move(directory.resolve(to + "/state"), directory.resolve("replaced"));
    Files.move(directory.resolve(from + "/state"), directory.resolve(to + "/state"));
  }

  @Test
  @DisplayName(
      "each mode refuses the other's directory, and one command takes 50 entities to a cluster")
  void toCluster() throws Exception {
    writeFifty(systems.start("one", ""), "a.b", "a", ".", "b");
    systems.close();
    assertThatThrownBy(() -> systems.startNode("one", "store", ""))
        .hasMessageContaining("journal to-cluster");
    assertThat(directory.resolve("one/placement")).doesNotExist();

    assertThat(journal("to-cluster", "one", "n1", "n2", "n3").exits(0).out())
        .contains("replicas = 3");

    assertThat(directory.resolve("one")).isDirectoryNotContaining("glob:**to-cluster*");
    assertThat(journal("to-cluster", "n1", "n4").exits(1).err()).contains("has no event store");
    assertThatThrownBy(() -> systems.start("n1", ""))
        .hasMessageContaining("include classpath(\"pekko-raft\")");
    assertThatThrownBy(() -> systems.startNode("n1", "store", "pekko-raft.event-store.groups = 1"))
        .hasMessageContaining("Set it to 3");
    var cluster = startCluster();
    writeFifty(cluster.get(2), "a.bc", "c");
    assertThat(JournalNode.get(cluster.get(2)).store().groups()).hasSize(3);
  }

  @Test
  @DisplayName("verify and the node refuse a store that is newer than the only log")
  void storeAhead() throws Exception {
    writeFifty(systems.start("newer", ""), "a", "a");
    systems.close();
    copy("newer", "older");
    var newer = systems.start("newer", "");
    writeFifty(newer, "ab", "b");
    checkpoint(newer);
    systems.close();
    journal("verify", "newer").exits(0);
    moveStore("newer", "older");

    assertThat(journal("verify", "older").exits(5).out())
        .contains("but the Raft log ends at batch");
    var mixed = systems.start("older", "");
    var write =
        PluginStore.get(mixed)
            .client()
            .ask(TestEvents.append("New|1", 1, 1), Duration.ofSeconds(2));
    assertThatThrownBy(() -> await(write)).isInstanceOf(ExecutionException.class);
    awaitUntil(() ->
        await(Health.get(mixed).ready())
            .problems()
            .toString()
            .contains("but the log of its group"));
    systems.close();
    assertThatThrownBy(() -> systems.start("older", ""))
        .hasMessageContainingAll("but the log of its group", "Restore a backup");
  }

  @Test
  @LongRun
  @DisplayName("in a cluster, a store that is newer than all logs is refilled")
  void storeAheadInCluster() throws Exception {
    var first = startCluster().get(0);
    writeFifty(first, "a", "a");
    checkpoint(first);
    systems.close();
    for (var name : NODES) {
      copy(name, name + "-older");
    }
    var newer = startCluster().get(0);
    writeFifty(newer, "ab", "b");
    checkpoint(newer);
    systems.close();
    moveStore("n1", "n1-older");
    for (var name : NODES) {
      Files.move(directory.resolve(name), directory.resolve(name + "-newer"));
      Files.move(directory.resolve(name + "-older"), directory.resolve(name));
    }
    var ahead = databasesOf("n1");
    assertThat(ahead).hasSize(3);

    var nodes = startCluster();
    writeFifty(nodes.get(0), "ac", "c");
    // A follower notices it only when its group's log has reached the last batch of its store.
    var ids = new AtomicInteger();
    awaitUntil(() -> {
      await(Notebook.write(nodes.get(0), "Other|" + ids.incrementAndGet(), "x"));
      return ahead.stream().noneMatch(Files::exists);
    });
    awaitUntil(() -> await(Health.get(nodes.get(0)).ready()).problems().isEmpty());
    PersistenceSystems.stop(nodes.get(2));
    writeFifty(nodes.get(0), "acd", "d");
  }

  @Test
  @DisplayName("a node in a named data center is refused before it creates a file")
  void dataCenter() {
    var west = "pekko.cluster.multi-data-center.self-data-center = west";
    assertThatThrownBy(() -> systems.startNode("n1", "store", west))
        .hasMessageContainingAll(west, "placement.zone");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @DisplayName("under exit-jvm, a refused start ends the process with exit code 1")
  void exitCode() throws Exception {
    FormatMarker.claim(directory.resolve("data"), FormatMarker.Mode.CLUSTER);
    var log = directory.resolve("log");
    var process =
        ChildJvm.process(
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(await(process.onExit()).exitValue()).isEqualTo(1);
      assertThat(log).content().contains("include classpath(\"pekko-raft\")");
    } finally {
      process.destroyForcibly();
    }
  }

  public static void main(String[] arguments) {
    new PersistenceSystems(Path.of(arguments[0]))
        .start("data", "pekko.coordinated-shutdown.exit-jvm = on");
  }

  @Test
  @DisplayName("a plain group can't take the name of an event group")
  void reservedName() {
    var system = systems.start("one", "");

    assertThatThrownBy(
            () -> RaftGroup.spawn(system, "events-70", PeerId.setOf("p1"), SumMachine::new))
        .hasMessageContaining("is reserved");
  }
}
