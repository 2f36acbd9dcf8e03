package io.pekkoraft.process;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.process.MetadataProcess.DATA;
import static io.pekkoraft.process.MetadataProcess.DIRECTORY;
import static io.pekkoraft.process.MetadataWrites.KEYS_PER_MIB;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.tool.cli.Shell;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import metadata.MetadataCli;
import metadata.Protocol;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Runs the sample metadata service in three processes. {@code -Dmetadata.mib=2048} sets the size of
 * its state. From 256 MiB on, the test also prints the size of the snapshots and the restart times.
 */
@Processes
class MetadataFaultsTest {
  private static final int MIB = Integer.getInteger("metadata.mib", 12);
  private static final Duration PATIENCE = Duration.ofSeconds(120 + MIB / 4);

  private final List<MetadataProcess> servers =
      List.of(new MetadataProcess(1), new MetadataProcess(2), new MetadataProcess(3));
  private final Thread killAtExit = new Thread(() -> servers.forEach(MetadataProcess::kill));
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.defaultReference());
  private final MetadataWrites writes = new MetadataWrites();
  private final Map<File, Long> snapshotFiles = new HashMap<>();
  private final long began = System.nanoTime();
  private RaftClient client;

  @AfterAll
  void stop() {
    servers.forEach(MetadataProcess::kill);
    Runtime.getRuntime().removeShutdownHook(killAtExit);
    kit.shutdownTestKit();
    delete(DATA);
  }

  @Test
  @DisplayName(
      "every acknowledged write survives a killed leader, a lost disk, a changed address and a"
          + " restore")
  void faults() throws Exception {
    Runtime.getRuntime().addShutdownHook(killAtExit);
    delete(DIRECTORY);
    Jvm.archiveClasses();
    startAll();
    grow();
    killLeader();
    var replaced = loseDisk();
    changeAddress(replaced);
    restore();

    assertThat(cli("put", "/config/color", "blue")).contains("Revision ");
    assertThat(cli("list", "/config/")).contains("/config/color = blue");
    assertThat(servers).allMatch(MetadataProcess::isAlive);
  }

  private void startAll() throws Exception {
    for (var server : servers) {
      server.start(servers);
    }
    for (var server : servers) {
      assertThat(server.awaitReady(PATIENCE)).isEqualTo(writes.count());
    }
    // The client learns the other servers from this one.
    var address = List.of(servers.getFirst().hostAndPort());
    client = RaftClient.connect(kit.system(), Protocol.GROUP, address).withTimeout(PATIENCE);
  }

  private void grow() throws Exception {
    for (var mib = 1; mib <= MIB; mib++) {
      writes.addMebibyte(client, this::noteSnapshotFiles);
      if (MIB >= 256 && (mib == 200 || mib == MIB)) {
        report("restarts at " + mib + " MiB take " + restartMillis() + " ms");
      }
      if (mib % 256 == 0) {
        report("growing");
      }
      if (mib == 256) {
        var bytes = snapshotFiles.values().stream().mapToLong(Long::longValue).sum();
        report("up to 256 MiB, n1 wrote " + snapshotFiles.size() + " snapshots: " + bytes + " B");
      }
    }
    report("the state has its size");
  }

  /** A snapshot is due every few MiB, so a look after each MiB sees all of them. */
  private void noteSnapshotFiles() {
    var files = servers.getFirst().snapshotDirectory().toFile().listFiles(File::isFile);
    for (var file : files == null ? new File[0] : files) {
      if (file.getName().endsWith(".snapshot")) {
        snapshotFiles.merge(file, file.length(), Math::max);
      }
    }
  }

  /** The times from the start of a killed follower's process until it has caught up. */
  private List<Long> restartMillis() throws Exception {
    var millis = new ArrayList<Long>();
    var follower = follower();
    while (millis.size() < 3) {
      follower.kill();
      var start = System.nanoTime();
      restart(follower);
      millis.add(Duration.ofNanos(System.nanoTime() - start).toMillis());
    }
    return millis;
  }

  private void killLeader() throws Exception {
    var leader = leader();
    writes.addMebibyte(client, leader::kill);
    writes.addMebibyte(client, () -> {});
    restart(leader);
    writes.check(client);
    report("checked after a killed leader");
  }

  private MetadataProcess loseDisk() throws Exception {
    var lost = follower();
    writes.addMebibyte(client, lost::kill);
    delete(lost.dataDirectory());
    ctl("remove", lost.toString());
    lost.start(servers);
    writes.addMebibyte(client, () -> {});
    ctl("add", lost.toString());
    assertThat(lost.awaitReady(PATIENCE)).isEqualTo(writes.count());
    report("replaced a lost disk");
    return lost;
  }

  /** The server that has lost its disk moves, and then leads, so that its state is checked. */
  private void changeAddress(MetadataProcess moved) throws Exception {
    writes.addMebibyte(client, moved::kill);
    moved.changePort();
    ctl("set-address", moved.toString(), moved.address());
    restart(moved);
    ctl("transfer", moved.toString());
    writes.addMebibyte(client, () -> {});
    writes.check(client);
    report("checked after a changed address");
  }

  private void restore() throws Exception {
    var backup = DATA.resolve("backup").toString();
    Shell.run("ctl", "-e", leader().endpoint(), "backup", backup).exits(0);
    report("made a backup");
    var saved = writes.count();
    writes.addMebibyte(client, () -> {});
    var lostRevision = writes.lastRevision();
    await(client.close());
    servers.forEach(MetadataProcess::kill);

    var command = new ArrayList<>(List.of("backup", "restore", backup));
    for (var server : servers) {
      delete(server.dataDirectory());
      command.add(server.dataDirectory().toString());
    }
    Shell.run(command.toArray(String[]::new)).exits(0);
    writes.truncate(saved);
    startAll();
    writes.addMebibyte(client, () -> {});
    assertThat(writes.lastRevision()).as("no revision is used twice").isGreaterThan(lostRevision);
    writes.check(client);
    report("checked after a restore");
  }

  private void restart(MetadataProcess server) throws Exception {
    server.start(servers);
    assertThat(server.awaitReady(PATIENCE)).isEqualTo(writes.count());
  }

  private MetadataProcess leader() {
    return servers.stream()
        .filter(MetadataProcess::isAlive)
        .max(Comparator.comparingLong(MetadataProcess::lastTermAsLeader))
        .orElseThrow();
  }

  private MetadataProcess follower() {
    var leader = leader();
    return servers.stream().filter(it -> !it.equals(leader)).findFirst().orElseThrow();
  }

  /**
   * Repeats the command, because an election on a busy machine can interrupt it. The earlier
   * attempt may then still take effect.
   */
  private void ctl(String... arguments) throws Exception {
    awaitValue(
        PATIENCE,
        () -> {
          var command = Stream.of("ctl", "-e", leader().endpoint());
          return Shell.run(Stream.concat(command, Stream.of(arguments)).toArray(String[]::new));
        },
        outcome ->
            outcome.exitCode() == 0
                || outcome.err().contains("is already a voter")
                || (arguments[0].equals("remove") && outcome.err().contains("is not a member")));
    report("ctl " + arguments[0]);
  }

  private String cli(String... arguments) throws Exception {
    var command =
        MetadataProcess.command(MetadataCli.class, List.of("-Dpekko-raft.client.timeout=1m"));
    command.add(servers.getLast().hostAndPort());
    command.addAll(List.of(arguments));
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  private void report(String text) {
    var seconds = Duration.ofNanos(System.nanoTime() - began).toSeconds();
    System.out.printf("metadata, %d s, %d MiB: %s%n", seconds, writes.count() / KEYS_PER_MIB, text);
  }

  private static void delete(Path directory) {
    Host.run("rm", "-rf", directory.toString());
  }
}
