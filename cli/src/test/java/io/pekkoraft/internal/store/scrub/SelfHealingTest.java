package io.pekkoraft.internal.store.scrub;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.Notebook.write;
import static io.pekkoraft.Transfers.transferLeadership;
import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PeerId;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.node.operator.PlacementAdmin;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.store.BitFlips;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a cluster detects and repairs corrupt data, by damaging the files of three nodes that
 * run the replicated journal. The tests share the nodes, so each test leaves them healthy. Node n2
 * runs its scrub (the background check of stored data) only when a test requests it.
 */
@FullTier
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SelfHealingTest {
  private static final int ENTITIES = 6;
  private static final String SETTINGS =
      """
      pekko-raft { event-store.scrub.interval = 500ms, limits-for-tests.wal.segment-size = 64 KiB }
      pekko-raft.downing.lease = 1h # One node stays while the two others are down.
      """;

  private final Random random = new Random(Long.getLong("sim.seed", 1));
  private final Map<String, ActorSystem<Void>> nodes = new TreeMap<>();
  private final Map<String, String> acknowledged = new HashMap<>();
  private final int httpPort = FreePorts.next();
  private Path directory;
  @AutoClose private PersistenceSystems systems;

  @BeforeAll
  void startNodes(@TempDir Path temporary) throws Exception {
    directory = temporary;
    systems = new PersistenceSystems(directory, 3);
    List.of("n1", "n2", "n3").forEach(this::start);
    recoverAndWrite();
    awaitSound();
    await(PlacementAdmin.of(nodes.get("n1")).pause());
  }

  @Test
  @DisplayName(
      "random bit flips cause no wrong answer, and three sound copies return without an operator")
  void bitFlips() throws Exception {
    for (var round = 0; round < Integer.getInteger("flips", 2); round++) {
      leadFrom("n3");
      checkpoint("n3");
      var engine = engineOf("n3");
      var file = flipAnyBit(database("n3"));
      // A compaction may have read the file just before, and then deletes it.
      awaitUntil(() -> {
        recoverAndWrite();
        return !engineOf("n3").equals(engine) || Files.notExists(file);
      });
      awaitSound();
    }
    leadFrom("n3");
    assertThat(ScrubStatus.get(nodes.get("n3")).findings()).isPositive();
  }

  @Test
  @DisplayName(
      "a replica that lacks an event is reported without a majority, and refilled with one")
  void divergence() throws Exception {
    leadFrom("n1");
    stopAndRemoveEvent("n3");
    var engines = engines();
    PersistenceSystems.stop(nodes.get("n2"));
    start("n3");
    awaitValue(this::summary, text -> text.contains("events-0 differ, and no majority agrees"));
    assertThat(explain()).contains("no majority agrees").doesNotContain("has damaged data");
    assertThat(engines()).isEqualTo(engines);

    start("n2");
    awaitOutvoted("n3");
    assertThat(engines()).startsWith(engines.get(0), engines.get(1)).doesNotContain(engines.get(2));
    PersistenceSystems.stop(nodes.get("n3"));
    start("n3");
    awaitOutvoted("n3");
    assertThat(ctl("release-outvoted n2 --yes", 0)).contains("n2 keeps no outvoted files");
    ctl("release-outvoted n3", 1);
    assertThat(quarantined()).singleElement().matches(it -> !BitFlips.files(it, ".*sst").isEmpty());

    assertThat(ctl("release-outvoted n3 --yes", 0)).contains("n3 will delete [state/events-0.");
    awaitSound();
    leadFrom("n3");
  }

  @Test
  @DisplayName(
      "a copy and its source do not outvote the last right replica, and a recovery from them fails")
  void copyOfWrongReplica() throws Exception {
    leadFrom("n1");
    var engine = engineOf("n1");
    stopAndRemoveEvent("n3");
    // With a scrub, n3 would be outvoted before it has passed its data on.
    start("n3", "\npekko-raft.event-store.scrub.interval = off");
    await(Node.get(nodes.get("n3")).ready());
    transferTo("n3");
    refill("n2");
    PersistenceSystems.stop(nodes.get("n2"));
    start("n2");
    await(Node.get(nodes.get("n2")).ready());

    for (var node : nodes.keySet()) {
      awaitUntil(
          () -> !scrub(node) && ScrubStatus.get(nodes.get(node)).disputed().contains("events-0"));
    }
    assertThat(engineOf("n1")).isEqualTo(engine);
    transferTo("n2");
    assertThatThrownBy(this::loadAll).hasMessageContaining("was stored and not deleted");

    // The repair of docs/operations/failures.md.
    leadFrom("n1");
    refill("n2");
    refill("n3");
    awaitSound();
    leadFrom("n3");
  }

  private void loadAll() throws Exception {
    for (var id : acknowledged.keySet()) {
      await(
          JournalNode.get(nodes.get("n1"))
              .client()
              .ask(new EventRequest.Recover(id, SnapshotCriteria.ALL), Notebook.TIMEOUT));
    }
  }

  /** Lets a node get new copies from the leaders. */
  private void refill(String node) throws Exception {
    checkpoint(node);
    PersistenceSystems.stop(nodes.get(node));
    Files.createFile(database(node).resolve("DAMAGED"));
    start(node);
    await(Node.get(nodes.get(node)).ready());
    awaitEmptyQuarantine();
  }

  private void awaitEmptyQuarantine() throws Exception {
    try {
      awaitValue(this::quarantined, List::isEmpty);
    } catch (AssertionError timeout) {
      var lines = new ArrayList<>(List.of(timeout.getMessage()));
      quarantined().forEach(it -> lines.add(it + " has " + Arrays.toString(it.toFile().list())));
      lines.addAll(threadsInEventStore());
      for (var node : nodes.keySet()) {
        lines.add(node + ": " + describePeers(nodes.get(node)));
      }
      throw new AssertionError(String.join("\n", lines), timeout);
    }
  }

  /** The status of all peers, as one node gets it. */
  private static String describePeers(ActorSystem<?> node) throws Exception {
    if (node.getWhenTerminated().toCompletableFuture().isDone()) {
      return "has terminated";
    }
    var lines = new ArrayList<String>();
    for (var group : Node.get(node).placement().layout().numbers()) {
      var peers = new GroupPeers(node, Placement.groupName(group), PeerId.setOf());
      for (var peer : peers.all()) {
        var status = await(peers.status(peer, Duration.ofSeconds(2)));
        lines.add(
            peers.group()
                + "/"
                + peer
                + " "
                + status.map(SelfHealingTest::describe).orElse("does not answer"));
      }
    }
    return String.join("; ", lines);
  }

  private static String describe(RaftStatus peer) {
    return "is %s under %s, has applied %s of %s, and has lost %s"
        .formatted(
            peer.role(),
            peer.leader().map(PeerId::value).orElse("no leader"),
            peer.lastApplied(),
            peer.catchUpTarget().max(peer.commitIndex()),
            peer.dataLoss().isPresent() ? "data" : "nothing");
  }

  /** The innermost calls of each thread that runs or waits in the event store. */
  private static List<String> threadsInEventStore() {
    return Thread.getAllStackTraces().values().stream()
        .map(stack ->
            Stream.of(stack)
                .filter(call -> call.getClassName().contains(".eventstore."))
                .map(call -> call.getFileName() + ":" + call.getLineNumber())
                .limit(8)
                .toList())
        .filter(calls -> !calls.isEmpty())
        .map(calls -> "A thread is at " + calls)
        .sorted()
        .toList();
  }

  /** Waits until a node is refilled, and reports nothing but its outvoted files. */
  private void awaitOutvoted(String node) throws Exception {
    awaitValue(
        this::summary,
        text -> text.contains(node + " keeps outvoted files") && !text.contains("damaged data"));
    awaitUntil(() -> scrub(node));
  }

  @Test
  @DisplayName("two damaged nodes keep their files and say so, until the third has refilled them")
  void twoNodes() throws Exception {
    leadFrom("n2");
    checkpoint("n1");
    checkpoint("n3");
    PersistenceSystems.stop(nodes.get("n3"));
    PersistenceSystems.stop(nodes.get("n2"));
    Files.delete(BitFlips.files(database("n3"), "MANIFEST.*").get(0));
    BitFlips.flipMiddle(database("n1").resolve("CURRENT"));
    awaitUntil(() -> quarantined().size() == 1);
    start("n3");
    awaitValue(
        this::summary,
        text -> text.contains("n1 has damaged data") && text.contains("n3 has damaged data"));
    awaitValue(
        () -> await(Health.get(nodes.get("n3")).ready()).problems().toString(),
        text -> text.contains("has lost data"));
    assertThat(explain()).contains("has lost data");
    assertThat(quarantined()).hasSize(2).allMatch(it -> !BitFlips.files(it, ".*sst").isEmpty());

    start("n2");
    awaitSound();
    leadFrom("n3");
  }

  @Test
  @DisplayName("an idle peer replaces its damaged snapshot file")
  void snapshotFile() throws Exception {
    checkpoint("n2");
    var status = ScrubStatus.get(nodes.get("n2"));
    var findings = status.findings();
    BitFlips.flipMiddle(Collections.max(BitFlips.files(directory.resolve("n2"), ".*[.]snapshot")));

    scrub("n2");

    assertThat(status.findings()).isGreaterThan(findings);
    awaitSound();
  }

  @Test
  @DisplayName("a dead node and a full disk are each reported once, and stop writes only together")
  void fullDisk() throws Exception {
    leadFrom("n1");
    PersistenceSystems.stop(nodes.get("n3"));
    recoverAndWrite();
    awaitValue(
        this::summary, text -> text.contains("down: n3. 4 of 4 groups are under-replicated"));
    awaitValue(() -> ctl("explain --group events-0", 0), text -> text.contains("has not replied"));
    assertThat(ctl("status", 0)).containsPattern("n3 +down").doesNotContain("events-");
    assertThat(ctl("placement", 0)).containsPattern("n3 .*down");
    awaitExplainedOnce("n3");

    start("n3", "\npekko-raft.event-store.min-free-space = 1 PiB");
    awaitValue(
        this::summary, "The disk is full on n3. 3 of 4 groups are under-replicated."::equals);
    recoverAndWrite();
    awaitValue(
        () -> readinessProblems("n3"),
        problems -> problems.size() == 1 && problems.get(0).text().contains("has a full disk"));
    awaitValue(() -> await(Health.get(nodes.get("n3")).started()).problems(), List::isEmpty);
    awaitExplainedOnce("n3");
    assertThatThrownBy(() -> await(groupsOn("n1").get(0).admin().transferLeadership(peerOf("n3"))))
        .hasMessageContaining("has a full disk");

    PersistenceSystems.stop(nodes.get("n2"));
    awaitValue(this::summary, text -> text.contains("3 of 4 groups are refusing writes"));
    awaitValue(this::explain, text -> text.contains("refuses all writes but deletions"));
    assertThat(ctl("status", 0)).containsOnlyOnce("The disk is full on n3");

    start("n2");
    PersistenceSystems.stop(nodes.get("n3"));
    start("n3");
    awaitSound();
    leadFrom("n3");
  }

  @Test
  @DisplayName("a follower replaces a damaged record of its WAL that it still needs")
  void walRecord() throws Exception {
    leadFrom("n1");
    var text = "NEEDED".repeat(100);
    await(write(nodes.get("n1"), "Note|large", text.repeat(120)));
    recoverAndWrite(); // Seals the segment, which the large record has to itself.
    var segment = awaitValue(() -> segmentWith("n2", text), Optional::isPresent).get();
    var status = ScrubStatus.get(nodes.get("n2"));
    var findings = status.findings();

    BitFlips.flip(segment, 8L * Files.readString(segment, ISO_8859_1).indexOf(text));

    scrub("n2");

    assertThat(status.findings()).isGreaterThan(findings);
    assertThat(readinessProblems("n2")).anyMatch(it -> it.description().contains("WAL is damaged"));
    awaitValue(this::summary, it -> it.contains("WAL is damaged"));
    assertThat(ctl("may-stop n2", 1)).contains("WAL is damaged");
    awaitSound();
    assertThat(segment).doesNotExist();
    awaitValue(() -> readinessProblems("n2"), List::isEmpty);
  }

  @Test
  @DisplayName("a backup succeeds although the node that it reads from turns out to be damaged")
  void backup(@TempDir Path target) throws Exception {
    leadFrom("n3");
    checkpoint("n3");
    var engine = engineOf("n3");
    var reading = new CompletableFuture<Void>();
    var damaged = new CompletableFuture<Void>();
    var backup =
        RaftStore.get(nodes.get("n1"))
            .backups()
            .create(
                target,
                Backups.DEFAULT_BYTES_PER_SECOND,
                progress -> {
                  reading.complete(null);
                  damaged.join();
                });
    try {
      await(reading);
      BitFlips.flipMiddle(database("n3").resolve("CURRENT"));
      awaitUntil(() -> !engineOf("n3").equals(engine));
    } finally {
      damaged.complete(null);
    }

    assertThat(await(backup)).isEqualTo(Backups.verify(target));
    awaitSound();
  }

  @Test
  @DisplayName("a backup notices a flipped bit in the leader's table, and takes another replica")
  void backupOfFlippedTable(@TempDir Path target) throws Exception {
    leadFrom("n3");
    checkpoint("n3");
    var engine = engineOf("n3");
    for (var table : BitFlips.files(database("n3"), ".*sst")) {
      BitFlips.flipMiddle(table);
    }

    var backup = await(RaftStore.get(nodes.get("n1")).backups().create(target));

    assertThat(backup).isEqualTo(Backups.verify(target));
    awaitUntil(() -> !engineOf("n3").equals(engine));
    awaitSound();
  }

  private void stopAndRemoveEvent(String node) throws Exception {
    checkpoint(node);
    PersistenceSystems.stop(nodes.get(node));
    try (var files = new LocalFiles(16 << 20);
        var engine = files.open(database(node));
        var handle = engine.handle()) {
      handle.scan(
          DATA,
          new byte[] {'e'},
          Optional.empty(),
          (event, value) -> {
            engine.write(changes -> changes.delete(DATA, event));
            return false;
          });
    }
  }

  private boolean scrub(String node) {
    return JournalNode.get(nodes.get(node))
        .store()
        .scrub()
        .orElseThrow()
        .runPass()
        .toCompletableFuture()
        .join();
  }

  private Optional<Path> segmentWith(String node, String text) throws IOException {
    for (var file : BitFlips.files(directory.resolve(node), ".*[.]segment")) {
      try {
        if (Files.readString(file, ISO_8859_1).contains(text)) {
          return Optional.of(file);
        }
      } catch (NoSuchFileException removed) {
        return Optional.empty();
      }
    }
    return Optional.empty();
  }

  private Path flipAnyBit(Path engine) throws IOException {
    var files = BitFlips.files(engine, ".*sst|MANIFEST.*|CURRENT");
    var file = files.get(random.nextInt(files.size()));
    try {
      var bits = 8 * Files.size(file);
      if (bits == 0) {
        return flipAnyBit(engine);
      }
      BitFlips.flip(file, random.nextLong(bits));
      return file;
    } catch (NoSuchFileException compacted) {
      return flipAnyBit(engine);
    }
  }

  private void start(String node) {
    start(node, "");
  }

  private void start(String node, String settings) {
    var http = node.equals("n1") ? "\npekko-raft.http.port = " + httpPort : "";
    var scrub = node.equals("n2") ? "\npekko-raft.event-store.scrub.interval = off" : "";
    nodes.put(node, systems.startNode(node, "store", SETTINGS + http + scrub + settings));
  }

  private Path state(String node) {
    return directory.resolve(node).resolve(StorageEngine.DIRECTORY);
  }

  /** The live database of the node's replica of events-0. */
  private Path database(String node) {
    var replica = BitFlips.files(state(node), "events-0[.].*").get(0);
    return Collections.max(BitFlips.files(replica, "\\d+"));
  }

  /** The id of a node's RocksDB; empty while it is replaced. */
  private String engineOf(String node) {
    try {
      return database(node).toString();
    } catch (NoSuchElementException e) {
      return "";
    }
  }

  private List<String> engines() {
    return nodes.keySet().stream().map(this::engineOf).toList();
  }

  private List<Path> quarantined() {
    return BitFlips.files(directory, "damaged-.*");
  }

  private List<RaftGroup> groupsOn(String node) {
    return JournalNode.get(nodes.get(node)).store().groups();
  }

  private PeerId peerOf(String node) throws Exception {
    var dataDirs = await(PlacementAdmin.of(nodes.get("n1")).status()).dataDirs();
    return PeerId.of(
        dataDirs.stream().filter(it -> it.node().equals(node)).findFirst().orElseThrow().peer());
  }

  private String explain() {
    return ctl("explain", 1);
  }

  private String ctl(String command, int exitCode) {
    var line = "ctl -e http://127.0.0.1:" + httpPort + " " + command;
    return Shell.run(line.split(" ")).exits(exitCode).out();
  }

  private List<Problem> readinessProblems(String node) throws Exception {
    return await(Health.get(nodes.get(node)).ready()).problems();
  }

  /** On a busy machine, the report may rightly add for a moment that a peer knows no leader. */
  private void awaitExplainedOnce(String node) throws Exception {
    awaitValue(
        () -> ctl("explain", 0),
        text -> text.split(node, -1).length == 2 && text.lines().count() == 2);
  }

  private String summary() throws Exception {
    return await(ClusterMonitor.get(nodes.get("n1")).status()).summary();
  }

  /** Recovers each entity in a new actor, which must have exactly the acknowledged events. */
  private void recoverAndWrite() throws Exception {
    for (var entity = 0; entity < ENTITIES; entity++) {
      var id = TestEvents.idInGroup("Note", entity, ENTITIES);
      var text = Long.toHexString(random.nextLong());
      assertThat(await(write(nodes.get("n1"), id, text)))
          .isEqualTo(acknowledged.merge(id, text, String::concat));
    }
  }

  /** Lets a node lead all groups, and checks its answers. */
  private void leadFrom(String node) throws Exception {
    transferTo(node);
    recoverAndWrite();
  }

  private void transferTo(String node) throws Exception {
    var peer = peerOf(node);
    for (var group : groupsOn(node)) {
      transferLeadership(group.admin(), peer);
    }
  }

  private void checkpoint(String node) throws Exception {
    for (var group : groupsOn(node)) {
      await(group.admin().takeSnapshot(peerOf(node), Notebook.TIMEOUT));
    }
  }

  /** Waits until each node has sound files, and the data of the majority. */
  private void awaitSound() throws Exception {
    for (var node : nodes.keySet()) {
      await(Node.get(nodes.get(node)).ready());
      awaitUntil(() -> scrub(node));
    }
    awaitEmptyQuarantine();
    awaitValue(this::summary, text -> text.contains("fully replicated"));
  }
}
