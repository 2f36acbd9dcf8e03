package io.pekkoraft.internal.recovery.standby;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ChildJvm;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PeerId;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Tickets;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.RestorePoint;
import io.pekkoraft.internal.recovery.objectstore.ObjectStores;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.lock.Locks;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Main;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the commands with which a standby follows the archive of one real cluster and is then
 * promoted to a second real cluster. One node of the standby runs as a separate process. {@code
 * StandbyTest} covers the faults of the archive.
 */
@FullTier
@FourEventLoops
class StandbyOverNodesTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  @TempDir private Path directory;
  private final ExecutorService commands = Executors.newCachedThreadPool();
  private final List<Process> processes = new ArrayList<>();

  @AfterEach
  void endCommands() {
    processes.forEach(Process::destroyForcibly);
    commands.shutdownNow();
  }

  private String archive() {
    return directory.resolve("archive").toString();
  }

  private String archiving() {
    return "pekko-raft.event-store.groups = 1\n"
        + "pekko-raft.archive { interval = 200ms, location = \"%s\" }\n".formatted(archive());
  }

  private String[] follow(String node, String... options) {
    var data = directory.resolve("standby").resolve(node).toString();
    var command = List.of("backup", "restore", archive(), data, "--follow", "--node", node);
    return Stream.concat(command.stream(), Stream.of(options)).toArray(String[]::new);
  }

  private String[] followWithTwoGroups(String node) {
    return follow(node, "--nodes", "3", "--groups", "2", "--zone", "zone-" + node);
  }

  private Process startProcess(String[] arguments) throws IOException {
    var command =
        ChildJvm.command("-cp", System.getProperty("java.class.path"), Main.class.getName());
    command.addAll(List.of(arguments));
    var output = Redirect.appendTo(directory.resolve("output").toFile());
    processes.add(
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output).start());
    return processes.get(processes.size() - 1);
  }

  private static RaftGroup start(ClusterNodes nodes) throws Exception {
    nodes.startThree();
    var groups = NODES.stream().map(node -> initTickets(nodes.system(node))).toList();
    nodes.initAll();
    return groups.get(0);
  }

  private static Locks initLocks(ClusterNodes nodes) {
    var groups = NODES.stream().map(node -> initLocks(nodes.system(node))).toList();
    return Locks.start(nodes.system("n1"), groups.get(0)).withTimeToLive(Duration.ofMinutes(2));
  }

  private static RaftGroup initLocks(ActorSystem<?> system) {
    var patient = RaftSettings.create(system, ConfigFactory.parseString("client.timeout = 1m"));
    return ClusterRaft.get(system).init("locks", Locks::stateMachine, patient);
  }

  private static RaftGroup initTickets(ActorSystem<?> system) {
    var patient = RaftSettings.create(system, ConfigFactory.parseString("client.timeout = 1m"));
    return ClusterRaft.get(system).init("tickets", Tickets::new, patient);
  }

  private static List<Offset> offsetsAfter(Offset offset, ActorSystem<?> system) throws Exception {
    var queries =
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    return await(
        queries.currentAllEvents(offset).map(EventEnvelope::offset).runWith(Sink.seq(), system));
  }

  @Test
  @DisplayName(
      "a standby with another number of groups survives a kill, and takes over each acknowledged"
          + " write; an emptied disk then joins as a new node, and a disk of another restore is"
          + " refused")
  void promotion() throws Exception {
    var killed = startProcess(followWithTwoGroups("n1"));
    var others =
        Stream.of("n2", "n3")
            .map(node -> commands.submit(() -> Shell.run(followWithTwoGroups(node))))
            .toList();
    Tickets.Ticket last;
    long formerToken;
    List<Offset> offsets;
    try (var former = new ClusterNodes(directory.resolve("former"), archiving())) {
      var tickets = start(former);
      var system = former.system("n1");
      former.depositInEachAccount("n1", 1);
      var status =
          Shell.untilSuccess(() -> Shell.run("backup", "standby", archive(), "--max-lag", "5m"));
      assertThat(status.out()).containsPattern("n2 +zone-n2 +following +events-0,events-1 ");
      assertThat(Shell.run("backup", "standby", archive(), "--json").exits(0).out())
          .contains("\"expectedNodes\" : 3", "\"lagSeconds\"");
      killed.destroyForcibly().waitFor();
      var resumed = startProcess(followWithTwoGroups("n1"));
      former.depositInEachAccount("n2", 2);
      last = await(tickets.propose(new Tickets.Draw()));
      formerToken = await(initLocks(former).acquire("held")).token();
      offsets = offsetsAfter(Offset.noOffset(), system);
      assertThat(Shell.run("backup", "promote", archive()).exits(1).err())
          .contains("no final segment");

      var port = await(RaftManagement.bind(system, "127.0.0.1", 0)).localAddress().getPort();
      Shell.untilSuccess(() -> Shell.run("ctl", "-e", "http://127.0.0.1:" + port, "close"));
      assertThat(Shell.run("backup", "promote", archive()).exits(0).out())
          .contains("2 event groups on 3 nodes", "No acknowledged write is lost");
      assertThat(await(resumed.onExit()).exitValue())
          .as(Files.readString(directory.resolve("output")))
          .isZero();
    }
    for (var other : others) {
      assertThat(other.get().exits(0).out()).contains("The standby is promoted");
    }

    try (var nodes =
        new ClusterNodes(directory.resolve("standby"), "pekko-raft.event-store.groups = 2")) {
      var ticket = await(start(nodes).propose(new Tickets.Draw()));
      assertThat(ticket.count()).isEqualTo(last.count() + 1);
      assertThat(ticket.term()).isGreaterThan(last.term());
      assertThat(ticket.index()).isGreaterThan(last.index());
      assertThat(ticket.restoredAt()).isEqualTo(last.restoredAt());
      var locks = initLocks(nodes);
      assertThat(await(locks.tryAcquire("free")))
          .hasValueSatisfying(it -> assertThat(it.token()).isGreaterThan(formerToken));
      assertThat(await(locks.tryAcquire("held"))).isEmpty();
      assertThat(offsetsAfter(Offset.noOffset(), nodes.system("n2"))).isEqualTo(offsets);
      nodes.depositInEachAccount("n3", 3);
      assertThat(offsetsAfter(offsets.get(offsets.size() - 1), nodes.system("n1")))
          .hasSize(ClusterNodes.ACCOUNTS);
      assertThat(Shell.run(followWithTwoGroups("n1")).exits(0).out())
          .contains("Nothing was changed");

      nodes.stop("n3");
      DataDirectory.deleteTree(directory.resolve("standby/n3"));
      assertThat(Shell.run(followWithTwoGroups("n3")).exits(0).out()).contains("has no data");
      initTickets(nodes.start("n3"));
      initLocks(nodes.system("n3"));
      nodes.initAll();
      var group = JournalNode.get(nodes.system("n1")).store().groups().get(1);
      awaitValue(
          () -> await(group.admin().members()).configuration().voters(),
          PeerId.setOf("s1", "s2", "s4")::equals);

      var other = NODES.stream().map(directory.resolve("other")::resolve).toList();
      Backups.restoreArchive(
          archive(), Optional.empty(), RestoreTarget.of(other).withGroups(2), it -> {});
      nodes.start("n4", other.get(0));
      assertThatThrownBy(() -> await(nodes.init("n4")))
          .hasMessageContaining("two separate clusters");
    }
  }

  @Test
  @DisplayName("options that contradict each other are refused, and nothing is created")
  void usage() {
    assertThat(Shell.run(follow("n1")).exits(2).err()).contains("--nodes and --node");
    assertThat(Shell.run(follow("n1", "--nodes", "3", "--offset", "1")).exits(2).err())
        .contains("--follow can't");
    Shell.run(follow("n1", "--nodes", "3", "--erase-within", "0s")).exits(2);
    assertThat(Shell.run("backup", "promote", archive()).exits(1).err()).contains("has no standby");
    assertThat(directory).isEmptyDirectory();
  }

  private Standby open(
      String node, StoreFiles files, Archive source, StandbyCoordination coordination) {
    var data = directory.resolve("standby").resolve(node);
    var target = RestoreTarget.of(List.of(data));
    var options =
        new Standby.Options(
            data, node, "", NODES.size(), target, Optional.empty(), Duration.ofDays(7));
    var environment =
        new Standby.Environment(files, SystemClock.JDK, Runnable::run, line -> {}, progress -> {});
    return new Standby(source, coordination, options, environment);
  }

  private static BackgroundJob.Next work(Standby node) {
    var next = node.step();
    while (next.equals(BackgroundJob.Next.NOW)) {
      next = node.step();
    }
    return next;
  }

  private static void awaitArchived(ActorSystem<?> system) throws Exception {
    var now = Instant.now();
    var backups = RaftStore.get(system).backups();
    awaitValue(
        () -> backups.archive().orElseThrow().newest(), it -> it.filter(now::isBefore).isPresent());
  }

  @Test
  @DisplayName(
      "after the loss of the archive, the one node with the newest state founds the cluster, also"
          + " its machine group, and the others are refilled")
  void lostArchive() throws Exception {
    var source = Archive.at(archive());
    var coordination =
        new StandbyCoordination(ObjectStores.at(directory.resolve("agreed").toString()));
    try (var files = new LocalFiles(16 << 20);
        var systems = new PersistenceSystems(directory)) {
      var former = systems.start("former", archiving());
      await(initTickets(former).propose(new Tickets.Draw()));
      await(Notebook.write(former, "Note|1", "a"));
      awaitArchived(former);
      await(RaftStore.get(former).backups().requestBase());
      awaitUntil(() -> !source.planner().to(RestorePoint.newest()).machines().times().isEmpty());
      var standby = NODES.stream().map(node -> open(node, files, source, coordination)).toList();
      standby.forEach(StandbyOverNodesTest::work);
      standby.forEach(StandbyOverNodesTest::work);
      await(Notebook.write(former, "Note|1", "b"));
      awaitArchived(former);
      PersistenceSystems.stop(former);
      work(standby.get(1));
      DataDirectory.deleteTree(Path.of(archive()));

      Runnable pause = () -> standby.forEach(Standby::step);
      new Promotion(source, coordination, SystemClock.JDK, pause).run(/* isForced= */ true);

      for (var node : standby) {
        awaitValue(() -> work(node), BackgroundJob.Next.END::equals);
        node.close();
      }
    }

    try (var nodes =
        new ClusterNodes(directory.resolve("standby"), "pekko-raft.event-store.groups = 1")) {
      var tickets = start(nodes);
      assertThat(await(tickets.propose(new Tickets.Draw())).count()).isEqualTo(2);
      assertThat(await(Notebook.write(nodes.system("n1"), "Note|1", "c"))).isEqualTo("abc");
      for (var group :
          List.of(tickets, JournalNode.get(nodes.system("n1")).store().groups().get(0))) {
        awaitUntil(() -> await(group.admin().members()).configuration().voters().size() == 3);
      }
    }
  }

  private static boolean anyFileHas(Path directory, String text) throws IOException {
    try (var all = Files.walk(directory)) {
      for (var file : all.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file, ISO_8859_1).contains(text)) {
          return true;
        }
      }
      return false;
    } catch (NoSuchFileException | UncheckedIOException replacedMeanwhile) {
      return anyFileHas(directory, text);
    }
  }

  @Test
  @DisplayName("a standby with another number of groups erases a deleted event from its real files")
  void erasure() throws Exception {
    var secret = "Q7ZK2XW9JM4VB8RT";
    var data = directory.resolve("standby");
    var target = RestoreTarget.of(List.of(data)).withGroups(2);
    var options =
        new Standby.Options(data, "n1", "", 1, target, Optional.empty(), Duration.ofSeconds(1));
    try (var files = new LocalFiles(16 << 20);
        var systems = new PersistenceSystems(directory);
        var source = Archive.at(archive())) {
      var former = systems.start("former", archiving());
      awaitArchived(former);
      var environment =
          new Standby.Environment(files, SystemClock.JDK, commands, line -> {}, progress -> {});
      var node = new Standby(source, new StandbyCoordination(source.store()), options, environment);
      try {
        await(Notebook.write(former, "Note|1", secret));
        awaitArchived(former);
        work(node);
        node.flush();
        assertThat(anyFileHas(data, secret)).isTrue();

        var deletion = new EventRequest.DeleteEvents("Note|1", 1);
        await(JournalNode.get(former).client().ask(deletion, Notebook.TIMEOUT));

        awaitUntil(() -> {
          work(node);
          return !anyFileHas(data, secret);
        });
      } finally {
        node.close();
      }
    }
  }
}
