package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.cli.Shell.Outcome;
import io.pekkoraft.tool.demo.KeyValue;
import io.pekkoraft.tool.demo.KeyValue.Put;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class JournalTest {
  private static final String SEGMENT = "\\d+\\.segment";
  private static final int WRITES = 120;
  private static final int WRITES_BEFORE_SNAPSHOT = 81;

  @TempDir static Path original;
  @TempDir Path temporary;
  private Path data;

  @BeforeAll
  static void createDataDirectory() throws Exception {
    var config =
        ConfigFactory.parseMap(
                Map.of(
                    "pekko-raft.data-dir",
                    original.resolve("data").toString(),
                    "pekko-raft.limits-for-tests.wal.segment-size",
                    "64 KiB",
                    "pekko-raft.snapshots.keep-size",
                    10))
            .withFallback(ConfigFactory.parseResources("no-orderly-stop.conf"))
            .withFallback(ConfigFactory.load());
    var kit = ActorTestKit.create("journal-cli", config);
    try {
      RaftGroup group =
          RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), KeyValue::new);
      for (var i = 0; i < WRITES; i++) {
        put(group, i);
        if (i + 1 == WRITES_BEFORE_SNAPSHOT) {
          for (var peer : group.admin().peers()) {
            group.admin().takeSnapshot(peer, Duration.ofSeconds(30)).toCompletableFuture().join();
          }
        }
      }
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static void put(RaftGroup group, int i) throws Exception {
    group
        .propose(new Put("key-" + i, "x".repeat(1000)))
        .toCompletableFuture()
        .get(20, TimeUnit.SECONDS);
  }

  @BeforeEach
  void copyDataDirectory() throws IOException {
    data = temporary.resolve("data");
    var from = original.resolve("data");
    try (var files = Files.walk(from)) {
      for (var file : files.toList()) {
        Files.copy(file, data.resolve(from.relativize(file).toString()));
      }
    }
  }

  private Outcome verify(String... extraArguments) {
    return Shell.run(new String[] {"journal", "verify", data.toString()}, extraArguments);
  }

  private List<Path> files(String pattern) {
    try (var files = Files.walk(data)) {
      return files.filter(file -> file.getFileName().toString().matches(pattern)).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void change(Path file, UnaryOperator<byte[]> modification) throws IOException {
    Files.write(file, modification.apply(Files.readAllBytes(file)));
  }

  private static byte[] flipped(byte[] bytes, int at) {
    bytes[at] ^= 1;
    return bytes;
  }

  private static byte[] halved(byte[] bytes) {
    return Arrays.copyOf(bytes, bytes.length / 2);
  }

  private Map<Path, String> fileFingerprints() {
    var all = new TreeMap<Path, String>();
    for (var file : files(".*")) {
      try {
        var content = Files.isDirectory(file) ? 0 : Arrays.hashCode(Files.readAllBytes(file));
        all.put(file, content + " of " + Files.getLastModifiedTime(file));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return all;
  }

  @Test
  @DisplayName("an intact directory is reported as intact and not changed")
  void reportsIntactDirectory() {
    var before = fileFingerprints();
    var verified = verify().exits(ExitCode.OK);
    assertThat(verified.out())
        .contains("GROUP", "p1", "p2", "p3", "] is intact.")
        .doesNotContain("\r");
    var json = verify("--json").exits(ExitCode.OK).json();
    assertThat(json.get("intact").asBoolean()).isTrue();
    assertThat(json.get("peers")).hasSize(3);
    for (var peer : json.get("peers")) {
      assertThat(peer.get("lastIndex").asLong()).isGreaterThanOrEqualTo(WRITES);
      assertThat(peer.get("firstIndex").asLong()).isGreaterThan(1);
      assertThat(peer.get("snapshot").get("index").asLong())
          .isGreaterThanOrEqualTo(WRITES_BEFORE_SNAPSHOT);
    }
    assertThat(verify("--progress").exits(ExitCode.OK).err()).contains("100 %");
    assertThat(fileFingerprints()).isEqualTo(before);
  }

  @Test
  @DisplayName("a flipped bit is found in each segment and snapshot")
  void flippedBits() throws IOException {
    var segments = files(SEGMENT);
    assertThat(segments).hasSizeGreaterThan(1);
    var newest = segments.get(segments.size() - 1);
    for (var file : files(SEGMENT + "|.*\\.snapshot")) {
      var intact = Files.readAllBytes(file);
      // The second half of the newest segment may be unused.
      change(file, bytes -> flipped(bytes, file.equals(newest) ? 100 : bytes.length / 2));
      assertThat(verify().exits(ExitCode.DAMAGED).out())
          .contains("DAMAGED", file.getFileName().toString());
      Files.write(file, intact);
    }
    verify().exits(ExitCode.OK);
  }

  @Test
  @DisplayName("a truncated or missing snapshot is reported as damage")
  void truncatedOrMissingSnapshot() throws IOException {
    var snapshot = files(".*\\.snapshot").get(0);
    var intact = Files.readAllBytes(snapshot);
    change(snapshot, JournalTest::halved);
    assertThat(verify().exits(ExitCode.DAMAGED).out()).contains("kv/p1").contains("bytes");
    Files.delete(snapshot);
    var missing = verify().exits(ExitCode.DAMAGED);
    assertThat(missing.out()).contains("kv/p1: there is no snapshot");
    assertThat(missing.out()).contains("ctl remove", "ctl add");
    Files.write(snapshot, intact);
    verify().exits(ExitCode.OK);
  }

  @Test
  @DisplayName("a truncated or missing segment is reported as damage")
  void truncatedOrMissingSegment() throws IOException {
    var segment = files(SEGMENT).get(0);
    change(segment, JournalTest::halved);
    verify().exits(ExitCode.DAMAGED);
    Files.delete(segment);
    assertThat(verify("--json").exits(ExitCode.DAMAGED).out()).contains("is missing");
  }

  @Test
  @DisplayName("recover --new-group refuses a directory with several peers of one group")
  void forceNewGroupRefusesSeveralPeers() {
    var refused = Shell.run("recover", "--new-group", "--data", data.toString(), "--yes");
    assertThat(refused.exits(ExitCode.FAILED).err()).contains("several peers of group kv");
  }

  @Test
  @DisplayName("recover --new-group gives the surviving peer a new group id only with --yes")
  void forceNewGroupNeedsConfirmation() throws Exception {
    var directory = temporary.resolve("survivor");
    var formerGroupId = writeWithSinglePeer(directory);
    var preview = Shell.run("recover", "--new-group", "--data", directory.toString());
    assertThat(preview.exits(ExitCode.FAILED).out()).contains("kv/n1", formerGroupId.toString());
    // Without --new-group, a sound directory has nothing to recover.
    Shell.run("recover", "--data", directory.toString(), "--yes").exits(ExitCode.FAILED);
    assertThat(writeWithSinglePeer(directory)).isEqualTo(formerGroupId);

    var forced = Shell.run("recover", "--new-group", "--data", directory.toString(), "--yes");
    assertThat(forced.exits(ExitCode.OK).out()).contains("the only peer of a new group");
    assertThat(Shell.run("journal", "dump", directory.toString()).exits(ExitCode.OK).out())
        .contains("GroupForced", "\"formerGroup\":\"" + formerGroupId);
    assertThat(writeWithSinglePeer(directory)).isNotEqualTo(formerGroupId);
    Shell.run("journal", "verify", directory.toString()).exits(ExitCode.OK);
  }

  @Test
  @DisplayName("recover --new-group refuses the directory of a node with entities")
  void forceNewGroupRefusesEntities() throws Exception {
    var directory = temporary.resolve("entities");
    var groupId = writeWithSinglePeer(directory);
    Files.createDirectory(directory.resolve("placement"));
    var refused = Shell.run("recover", "--new-group", "--data", directory.toString(), "--yes");
    assertThat(refused.exits(ExitCode.FAILED).err()).contains("event store", "Nothing was changed");
    assertThat(writeWithSinglePeer(directory)).isEqualTo(groupId);
  }

  /** Starts a group with the single peer n1, writes a value, and returns the group's id. */
  private static GroupId writeWithSinglePeer(Path directory) throws Exception {
    var config =
        ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.toString()))
            .withFallback(ConfigFactory.parseResources("no-orderly-stop.conf"))
            .withFallback(ConfigFactory.load());
    var kit = ActorTestKit.create("survivor", config);
    try {
      RaftGroup group = RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("n1"), KeyValue::new);
      put(group, 1);
      return group.admin().leader().toCompletableFuture().join().orElseThrow().groupId();
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("a directory without a journal is refused, and no file is created in it")
  void refusesDirectoryWithoutJournal() throws IOException {
    var empty = Files.createDirectory(temporary.resolve("empty"));
    assertThat(Shell.run("journal", "verify", empty.toString()).exits(ExitCode.FAILED).err())
        .contains("no journal in [" + empty + "]");
    assertThat(empty).isEmptyDirectory();
    Shell.run("journal", "dump", temporary.resolve("nowhere").toString()).exits(ExitCode.FAILED);
    assertThat(temporary.resolve("nowhere")).doesNotExist();
  }

  @Test
  @DisplayName("a directory in use is refused, and the error names the process that uses it")
  void refusesDirectoryInUse() throws IOException {
    try (var channel = FileChannel.open(data.resolve("in-use.lock"), StandardOpenOption.WRITE);
        var lock = channel.lock()) {
      assertThat(lock.isValid()).isTrue();
      var refused = verify().exits(ExitCode.FAILED);
      assertThat(refused.err()).contains("is in use", "process " + ProcessHandle.current().pid());
    }
  }

  @Test
  @DisplayName(
      "a dump prints entries with index, term and kind, for the selected peers and indexes")
  void dumpsSelectedEntries() {
    var range =
        Shell.run("journal", "dump", data.toString(), "--peer=p2", "--from=100", "--to=104");
    assertThat(range.exits(ExitCode.OK).out()).doesNotContain("kv/p1").contains("kv/p2", "command");
    assertThat(
            range
                .out()
                .lines()
                .filter(line -> line.contains("bytes"))
                .filter(line -> line.contains(" command ")))
        .hasSize(5);
  }

  @Test
  @DisplayName(
      "with --commands and --json, a dump prints the commands, as one JSON object per line")
  void dumpsCommandsAsJson() {
    var dump = Shell.run("journal", "dump", data.toString(), "--peer=p2", "--commands", "--json");
    assertThat(dump.exits(ExitCode.OK).out()).contains("KeyValue$Put", "key-100");
    assertThat(dump.out().lines()).allMatch(line -> line.startsWith("{") && line.endsWith("}"));
  }

  @Test
  @DisplayName("a damaged placement file is reported")
  void damagedPlacement() throws IOException {
    var file = Files.createDirectory(data.resolve("placement")).resolve("placement");
    new ChecksummedFile(file).write("{}");
    verify().exits(ExitCode.OK);
    change(file, bytes -> flipped(bytes, 0));
    assertThat(verify().exits(ExitCode.DAMAGED).out()).contains(file + "] is damaged");
  }
}
