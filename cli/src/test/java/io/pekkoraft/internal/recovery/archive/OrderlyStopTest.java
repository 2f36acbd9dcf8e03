package io.pekkoraft.internal.recovery.archive;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.Tickets;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what the archive contains after all nodes are shut down, and after the cluster is closed
 * for writes with {@code ctl close}. Three real nodes run entities and a machine group (a Raft
 * group with an application's state machine). The interval for archiving the machine group is so
 * long that only a shutdown or {@code ctl close} archives it again.
 */
@FullTier
class OrderlyStopTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final String ACCOUNT = ClusterNodes.accountId(0);

  @TempDir private Path directory;
  @AutoClose private ClusterNodes nodes;
  private ArchivedStops stops;
  private RaftGroup tickets;
  private int port;

  private void start(String data) throws Exception {
    launch(data);
    nodes.initAll();
  }

  /** Starts the nodes without waiting until they are ready. */
  private void launch(String data) throws Exception {
    for (var name : NODES) {
      var system = nodes.start(name, directory.resolve(data).resolve(name));
      tickets = ClusterRaft.get(system).init("tickets", Tickets::new);
    }
    port = await(RaftManagement.bind(nodes.system("n3"), "127.0.0.1", 0)).localAddress().getPort();
  }

  private Shell.Outcome ctl(String command) {
    return Shell.run(("ctl -e http://127.0.0.1:" + port + " " + command).split(" "));
  }

  private void write(long number) throws Exception {
    assertThat(nodes.deposit("n1", ACCOUNT).changes()).isEqualTo(number);
    assertThat(await(tickets.propose(new Tickets.Draw())).count()).isEqualTo(number);
  }

  private void stopAllAtOnce() throws Exception {
    for (var name : NODES) {
      CoordinatedShutdown.get(nodes.system(name)).runAll(CoordinatedShutdown.jvmExitReason());
    }
    for (var name : NODES) {
      nodes.stop(name);
    }
  }

  @Test
  @DisplayName(
      "a shutdown of all nodes closes nothing; a promotion after `ctl close` loses nothing")
  void life() throws Exception {
    var location = directory.resolve("archive").toString();
    stops = new ArchivedStops(Archive.at(location));
    nodes = new ClusterNodes(directory, "pekko-raft.archive.location = \"" + location + "\"");
    nodes.configure("pekko-raft.archive { interval = 500ms, machine-interval = 1h }");
    nodes.configureSeedNodes();
    start("former");
    var backups = RaftStore.get(nodes.system("n1")).backups();
    awaitValue(() -> backups.archive().orElseThrow().newest(), Optional::isPresent);
    var standby = follow(location);

    // An operator closes the cluster, and opens it again.
    write(1);
    assertThat(ctl("close").exits(0).out()).contains("is closed for writes");
    awaitValue(() -> ctl("status").out(), it -> it.contains("Closed for writes: n1, n2"));
    assertThat(await(tickets.read(new Tickets.Count()))).isEqualTo(1);
    ctl("open").exits(0);

    // All nodes stop, and start again. The newest snapshot in the archive lacks the second command.
    write(2);
    stopAllAtOnce();
    assertThat(stops.newest()).as("the number of stops").isOne();
    var restored = NODES.stream().map(it -> directory.resolve("restored").resolve(it).toString());
    Shell.run(
            Stream.concat(Stream.of("backup", "restore", location), restored)
                .toArray(String[]::new))
        .exits(0);
    start("former");
    write(3);
    Shell.run("backup", "promote", location).exits(1);

    // A forced promotion is given up.
    stops.promoteByForce("standby");
    assertThat(ctl("open").exits(1).err()).contains("standby was promoted");
    ctl("open --force").exits(0);

    // The steps of a planned failover.
    awaitValue(
        () -> Shell.run("backup", "standby", location, "--max-lag", "1m").out(),
        it -> it.contains("All nodes follow"));
    write(4);
    ctl("close").exits(0);
    Shell.run("backup", "promote", location).exits(0);
    await(standby).exits(0);
    ctl("open").exits(1);
    for (var name : NODES) {
      nodes.kill(name);
    }
    // Without its marks, the new cluster starts with the former location, but rejects writes.
    for (var name : NODES) {
      Files.delete(
          directory.resolve("standby/" + name + "/" + RestoredLocationCheck.RESTORED_FROM));
    }
    launch("standby");
    awaitValue(() -> ctl("status").out(), it -> it.contains("Closed for writes: n1, n2, n3"));
    assertThat(ctl("open --force").exits(1).err()).contains("was closed by another cluster");
    assertThat(stops.promotion()).as("what keeps the former cluster closed").isPresent();

    for (var name : NODES) {
      nodes.kill(name);
    }
    nodes.configure("pekko-raft.archive.location = off");
    start("standby");
    write(5);

    // The shutdown of all nodes has archived the second event and the second command.
    for (var name : NODES) {
      nodes.kill(name);
    }
    start("restored");
    write(3);
  }

  private CompletableFuture<Shell.Outcome> follow(String location) {
    var arguments = new ArrayList<>(List.of("backup", "restore", "--follow", location));
    NODES.forEach(name -> arguments.add(directory.resolve("standby").resolve(name).toString()));
    return CompletableFuture.supplyAsync(
        () -> Shell.run(arguments.toArray(String[]::new)),
        task -> {
          var thread = new Thread(task, "standby");
          thread.setDaemon(true);
          thread.start();
        });
  }
}
