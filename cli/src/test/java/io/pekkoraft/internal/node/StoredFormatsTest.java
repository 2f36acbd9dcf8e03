package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Account;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.NumberedView;
import io.pekkoraft.PeerId;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Repairs;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.Sha256;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.client.StoredEvent;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.replica.StoreDamage;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.javadsl.DurableStateStoreQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.stream.javadsl.Sink;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the current code can read the data directory, the backup and the archive that each
 * release wrote, and those that it writes itself. The data of each release is kept as a zip file in
 * {@code cli/src/test/resources/releases}. Never change these files; run this test with {@code
 * -Dformats.write=VERSION} to add the file for a new release.
 *
 * <p>The data is read years after it was written, so no assertion may depend on the current date.
 * {@link StoredMachines} and {@link StoredViews} provide the kinds of data that the export of
 * release 0.2.0 does not contain.
 */
@FullTier
class StoredFormatsTest {
  private static final Path RELEASES = Path.of("cli/src/test/resources/releases");
  private static final Path UNPUBLISHED = RELEASES.resolveSibling("unpublished");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final PeerId PEER = PeerId.of("p1");

  /** Above the size at which a state is stored in pieces. */
  private static final String LARGE = "0123456789".repeat(4000);

  private static final String STATES = "pekko-raft.persistence.state";
  private static final String TENANT_STATES = "tenant-states";
  private static final String TENANT_SETTINGS =
      "%s = ${%s} { namespace = tenant }\n".formatted(TENANT_STATES, STATES);

  private static final ViewIndex<Long, Number> AMOUNT = ViewIndex.number("amount", row -> row);
  private static final View<Long> BALANCES = View.of("balances", Long.class).withIndex(AMOUNT);

  /** Has the data that this build writes, as it would be kept for a release. */
  private static Path ofThisBuild;

  @TempDir Path directory;
  private int formatOfRelease;

  /** One node of a Pekko Cluster, with all kinds of data. */
  private static final class Application implements AutoCloseable {
    final PersistenceSystems systems;
    final ActorSystem<Void> system;
    final RaftGroup sum;

    Application(Path directory, String name, Object archive) throws Exception {
      systems = new PersistenceSystems(directory, 3);
      system =
          systems.start(
              name,
              clusterSettings()
                  + TENANT_SETTINGS
                  + StoredViews.SETTINGS
                  + "pekko-raft.placement.node-name = kept\n"
                  + "pekko-raft.archive { interval = 100ms, machine-interval = 1d, location = \""
                  + archive
                  + "\" }");
      sum = RaftGroup.spawn(system, "sum", Set.of(PEER), SumMachine::new);
      Account.init(system);
      await(RaftStore.get(system).ready());
    }

    void awaitArchived() throws Exception {
      var now = Instant.now();
      awaitValue(
          () -> RaftStore.get(system).backups().archive().orElseThrow(),
          it -> it.newest().filter(now::isBefore).isPresent());
    }

    void takeBaseBackup() throws Exception {
      var previous = awaitValue(this::lastBackup, Optional::isPresent);
      await(RaftStore.get(system).backups().requestBase());
      awaitValue(this::lastBackup, it -> !it.equals(previous));
      awaitArchived();
    }

    private Optional<String> lastBackup() {
      return BackupNode.get(system).last().map(BackupInfo::id);
    }

    void projectBalances() {
      var projection =
          RaftProjection.exactlyOnce(
              ProjectionId.of(BALANCES.name(), Account.TAG),
              EventSourcedProvider.<Account.Changed>eventsByTag(
                  system, RaftReadJournal.Identifier(), Account.TAG),
              BALANCES,
              (rows, envelope) ->
                  rows.update(
                      envelope.persistenceId(), 0L, amount -> amount + envelope.event().delta()));
      system.systemActorOf(ProjectionBehavior.create(projection), BALANCES.name(), Props.empty());
    }

    /** In the order of the index. */
    List<Long> balances() throws Exception {
      return await(
          ViewReader.of(system, BALANCES).stream(BALANCES.by(AMOUNT))
              .map(ViewRow::value)
              .runWith(Sink.seq(), system));
    }

    /** Each event as its sequence number and its payload. */
    Map<Long, Object> events(String persistenceId) throws Exception {
      var stored = EntityReader.of(system);
      return await(stored.events(persistenceId, 1, 10)).stream()
          .collect(toMap(StoredEvent::sequenceNr, stored::deserialize));
    }

    Optional<String> row() throws Exception {
      var query = NumberedView.VIEW.by(NumberedView.EMAIL).equalTo("1@example.org");
      return await(
          ViewReader.of(system, NumberedView.VIEW).stream(query)
              .map(ViewRow::key)
              .runWith(Sink.headOption(), system));
    }

    long deposit(String id, long amount) throws Exception {
      var account = Account.ref(system, id);
      return await(
              account.<Account.Balance>askWithStatus(
                  replyTo -> new Account.Deposit(amount, replyTo), TIMEOUT))
          .amount();
    }

    @SuppressWarnings("unchecked")
    DurableStateUpdateStore<String> states(String pluginId) {
      return DurableStateStoreRegistry.get(system)
          .getDurableStateStoreFor(DurableStateUpdateStore.class, pluginId);
    }

    @SuppressWarnings("unchecked")
    List<DurableStateChange<String>> taggedStates() throws Exception {
      var query = (DurableStateStoreQuery<String>) states(STATES);
      return await(query.currentChanges("states", Offset.noOffset()).runWith(Sink.seq(), system));
    }

    List<EventEnvelope> notesAfter(Offset offset) throws Exception {
      return await(
          PersistenceQuery.get(system)
              .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
              .currentEventsByTag("notes", offset)
              .runWith(Sink.seq(), system));
    }

    @Override
    public void close() {
      systems.close();
    }
  }

  @BeforeAll
  static void writeWithThisBuild(@TempDir Path temporary) throws Exception {
    var written = Files.createDirectory(temporary.resolve("written"));
    writeAllKindsOfData(written);
    // The kept directory stays as a crash leaves it, so that a start has to replay its log.
    var beforeStop = temporary.resolve("before-stop");
    copy(written.resolve("data"), beforeStop);
    archiveOrderlyStop(written);
    Files.move(written.resolve("data"), temporary.resolve("after-stop"));
    Files.move(beforeStop, written.resolve("data"));
    // They name the machine, and are not needed for a start.
    Files.delete(written.resolve("data/archive-mark"));
    Files.delete(written.resolve("data/last-backup"));
    ofThisBuild = temporary.resolve("this-build.zip");
    zip(written, ofThisBuild);
  }

  @Test
  @EnabledIfSystemProperty(named = "formats.write", matches = ".+")
  @DisplayName("writes the test data of a new release")
  void write() throws Exception {
    Files.createDirectories(RELEASES);
    Files.copy(ofThisBuild, RELEASES.resolve(System.getProperty("formats.write") + ".zip"));
  }

  @Test
  @DisplayName("the only stored class names are those of the application and the locks")
  void noClassNames() throws Exception {
    unzip(ofThisBuild);

    // RocksDB compresses its tables. So their keys and values are read as well.
    var files = contents();
    files.keySet().removeIf(file -> file.toString().endsWith(".sst"));
    var data = StoreDamage.readAll(directory.resolve("data"), StoredFormatsTest::textOf);
    assertThat(data.toString()).contains("Note|1");
    var names = Pattern.compile("io[./]pekkoraft[\\w./]*").matcher(files + " " + data).results();
    assertThat(names.map(MatchResult::group).distinct())
        .containsOnly(
            Account.class.getName(),
            SumMachine.class.getName(),
            StoredMachines.class.getName(),
            StoredViews.class.getName(),
            "io.pekkoraft.lock.LockProtocol",
            "io.pekkoraft.lock.LockTable");
  }

  private static String textOf(ReadHandle handle) {
    var parts = new ArrayList<byte[]>();
    handle.scan(new byte[0], new byte[] {-1}, (key, value) -> parts.addAll(List.of(key, value)));
    return parts.stream().map(part -> new String(part, UTF_8)).toList().toString();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({"0.1.0, 6", "0.2.0, 7"})
  @DisplayName("the data of an unpublished version is refused with advice, and stays unchanged")
  void unpublished(String version, int format) throws Exception {
    unzip(UNPUBLISHED.resolve(version + ".zip"));
    var reason = new String[] {"has format version " + format, "ctl export", "migrate from-export"};
    var before = contents();

    assertRefused(reason);
    assertFails("backup verify @archive", reason);
    assertFails("backup restore @archive @new", reason);

    assertThat(contents()).isEqualTo(before);
  }

  @Test
  @DisplayName("a new cluster adds nothing to the archive of 0.2.0, and says why")
  void unpublishedArchive() throws Exception {
    unzip(UNPUBLISHED.resolve("0.2.0.zip"));
    var archive = directory.resolve("archive");
    var before = contents(archive);

    try (var app = new Application(directory, "new", archive)) {
      awaitValue(
          () -> RaftStore.get(app.system).backups().archive().orElseThrow().problem().orElse(""),
          problem -> problem.contains("has format version 7"));
    }

    assertThat(contents(archive)).isEqualTo(before);
  }

  /** The command line of 0.2.0 has exported the data directory in {@code 0.2.0.zip}. */
  @Test
  @DisplayName("an export of 0.2.0 is imported with its entities, views and offsets")
  void unpublishedExport() throws Exception {
    unzip(UNPUBLISHED.resolve("0.2.0.zip"));
    Files.copy(UNPUBLISHED.resolve("0.2.0.jsonl"), directory.resolve("export.jsonl"));
    Files.writeString(directory.resolve("node.conf"), clusterSettings());

    run("migrate from-export @export.jsonl --config @node.conf --data @new").exits(0);

    try (var app = new Application(directory, "new", "off")) {
      assertSharedContent(app, 0); // An export has no plain groups.
    }
  }

  @Test
  @DisplayName("nodes and offline commands refuse a newer directory or backup, and change nothing")
  void newerFormat() throws Exception {
    unzip(ofThisBuild);
    FormatMarker.raise(directory.resolve("data"), 99);
    var manifest = "{\"format\": 99}".getBytes(UTF_8);
    Files.write(directory.resolve("backup/manifest.json"), manifest);
    Files.writeString(
        directory.resolve("backup/checksums"),
        "manifest.json " + HexFormat.of().formatHex(Sha256.newDigest().digest(manifest)));
    var before = contents();

    assertRefused("has format version 99");

    assertThat(contents()).isEqualTo(before);
  }

  private void assertRefused(String... reason) {
    for (var command :
        List.of(
            "journal verify @data",
            "journal dump @data",
            "recover --actors --data @data",
            "backup verify @backup",
            "backup restore @backup @new")) {
      assertFails(command, reason);
    }
    var onlyPlainGroups = "pekko.actor.typed.library-extensions = []";
    for (var settings : List.of("", clusterSettings(), onlyPlainGroups)) {
      try (var systems = new PersistenceSystems(directory, 3)) {
        assertThatThrownBy(() ->
                RaftGroup.spawn(
                    systems.start("data", settings), "sum", Set.of(PEER), SumMachine::new))
            .hasMessageStartingWith("The data directory")
            .hasMessageContainingAll(reason);
      }
    }
  }

  private void assertFails(String command, String... reason) {
    var outcome = run(command);
    assertThat(outcome.err()).as(command).contains(reason);
    assertThat(outcome.exitCode()).isNotZero();
  }

  /** In {@code command}, an at sign begins a path in the test's directory. */
  private Shell.Outcome run(String command) {
    return Shell.run(
        Stream.of(command.split(" "))
            .map(word -> word.replace("@", directory + "/"))
            .toArray(String[]::new));
  }

  private Map<Path, String> contents() throws IOException {
    return contents(directory);
  }

  private static Map<Path, String> contents(Path directory) throws IOException {
    var contents = new TreeMap<Path, String>();
    try (var paths = Files.walk(directory)) {
      for (var path : paths.toList()) {
        contents.put(
            directory.relativize(path),
            isData(path) ? new String(Files.readAllBytes(path), ISO_8859_1) : "");
      }
    }
    return contents;
  }

  private static void writeAllKindsOfData(Path directory) throws Exception {
    try (var app = new Application(directory, "data", directory.resolve("archive"))) {
      var machines = StoredMachines.forWriting(app.system, directory);
      var views = new StoredViews(app.system);
      app.awaitArchived();
      await(Notebook.write(app.system, "Note|1", "a", ".", "b"));
      Files.writeString(
          directory.resolve("offset"),
          Long.toString(((Sequence) app.notesAfter(Offset.noOffset()).get(2).offset()).value()));
      await(app.states(STATES).upsertObject("State|1", 1, LARGE, "states"));
      app.deposit("kept", 5);
      app.deposit("deleted", 9);
      writeRepairsAndViews(app);
      // This leaves a gap for a rebuild. In the data of 0.3.0, the deletion of the entity does.
      await(
          JournalNode.get(app.system)
              .client()
              .ask(new DeleteEvents("Account|deleted", 1), TIMEOUT));
      await(RaftStore.get(app.system).storedEntities().delete("Account|deleted"));
      // With several groups, the sweep would follow only after a second.
      await(
          JournalNode.get(app.system)
              .client()
              .sweep("Account|deleted", /* expiredTo= */ 0, TIMEOUT));
      views.writeBeforeSnapshots();
      machines.remind("first");
      machines.acquireLock();
      await(app.sum.propose(new SumMachine.Add(40)));
      for (var group : JournalNode.get(app.system).store().groups()) {
        await(group.admin().takeSnapshot(group.admin().peers().first(), TIMEOUT));
      }
      await(app.sum.admin().takeSnapshot(PEER, TIMEOUT));
      app.takeBaseBackup();

      // A start replays these writes from the log, and a restore from the archive's segments.
      await(Notebook.write(app.system, "Note|700", "c"));
      app.deposit("kept", 2);
      awaitValue(app::balances, List.of(4L, 7L, 9L)::equals);
      views.writeAfterSnapshots();
      machines.remind("second");
      await(app.sum.propose(new SumMachine.Add(2)));
      await(RaftStore.get(app.system).backups().create(directory.resolve("backup")));

      // The backup has taken snapshots of the state machines, so only their logs have these.
      machines.remind("third");
      await(app.sum.propose(new SumMachine.Add(100)));
      app.awaitArchived();
    }
  }

  /** Runs the node once more, and lets its shutdown archive the machine groups. */
  private static void archiveOrderlyStop(Path directory) throws Exception {
    try (var app = new Application(directory, "data", directory.resolve("archive"))) {
      StoredMachines.forWriting(app.system, directory).awaitGroups();
      app.awaitArchived();
      await(CoordinatedShutdown.get(app.system).runAll(CoordinatedShutdown.unknownReason()));
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (var files = Files.walk(from)) {
      for (var file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  /**
   * A namespace, a replaced event, and two views with indexes and offsets, of which one is paused.
   */
  private static void writeRepairsAndViews(Application app) throws Exception {
    await(app.states(TENANT_STATES).upsertObject("State|1", 1, "of the tenant", "states"));

    var stored = EntityReader.of(app.system);
    app.deposit("repaired", 3);
    var wrong = await(stored.events("Account|repaired", 1, 1)).get(0);
    await(new Repairs(app.system).replaceEvent(wrong, new Account.Changed(4, 0)));

    NumberedView.fill(app.system, () -> 1);
    app.projectBalances();
    awaitValue(app::row, Optional::isPresent);
    awaitValue(app::balances, List.of(4L, 5L, 9L)::equals);
    await(RaftStore.get(app.system).projections().pause(NumberedView.VIEW.name()));
  }

  private static String clusterSettings() {
    var port = FreePorts.next();
    return """
    include "pekko-raft"
    pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %d }
    pekko.cluster { seed-nodes = ["pekko://app@127.0.0.1:%d"], jmx.enabled = off }
    pekko.projection.restart-backoff { min-backoff = 100ms, max-backoff = 1s }
    pekko.coordinated-shutdown.run-by-actor-system-terminate = off
    pekko-raft { placement.replicas = 1, event-store.groups = 3 }
    pekko-raft { client.timeout = 60s, limits-for-tests.wal.segment-size = 64 KiB }
    """
        .formatted(port, port);
  }

  static Stream<Named<Path>> releases() {
    var kept = Stream.of(RELEASES.toFile().list()).sorted();
    return Stream.concat(kept.map(RELEASES::resolve), Stream.of(ofThisBuild))
        .map(zip -> Named.of(zip.getFileName().toString(), zip));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("releases")
  @DisplayName("a node starts on the data directory of each release")
  void dataDirectory(Path release) throws Exception {
    unzipRelease(release);
    var marker = FormatMarker.check(directory.resolve("data"));
    Shell.run("journal", "verify", directory.resolve("data").toString()).exits(0);
    assertThat(FormatMarker.check(directory.resolve("data")))
        .as("a check leaves the format version unchanged")
        .isEqualTo(marker);
    assertContent("data", 142, StoredMachines::assertContinued);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("releases")
  @DisplayName("the backup of each release can be restored")
  void backup(Path release) throws Exception {
    unzipRelease(release);
    Shell.run("backup", "verify", "--restore", directory.resolve("backup").toString()).exits(0);
    Backups.restore(
        directory.resolve("backup"), RestoreTarget.of(List.of(directory.resolve("new"))));
    assertContent("new", 42, machines -> machines.assertRestored(2));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("releases")
  @DisplayName("the archive of each release can be restored")
  void archive(Path release) throws Exception {
    unzipRelease(release);
    Shell.run("backup", "verify", "--restore", directory.resolve("archive").toString()).exits(0);
    Shell.run(
            "backup",
            "restore",
            directory.resolve("archive").toString(),
            directory.resolve("new").toString())
        .exits(0);

    // A plain group is restored from the base backup. The orderly stop has archived the machines.
    assertContent("new", 40, machines -> machines.assertRestored(3));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("releases")
  @DisplayName("the data of each release is whole after its upgrade has been finalized")
  void finalized(Path release) throws Exception {
    unzip(release);
    try (var app = new Application(directory, "data", "off")) {
      await(Node.get(app.system).placement().upgrade().finalizeUpgrade());
      await(app.sum.admin().finalizeUpgrade());
      await(app.sum.admin().takeSnapshot(PEER, Duration.ofMinutes(1)));
    }
    formatOfRelease = FormatVersions.SUPPORTED.newest();
    assertContent("data", 142, StoredMachines::assertContinued);
  }

  @Test
  @DisplayName("a restore repeats an erasure from before the upgrade is finalized")
  void erasureBeforeFinalizing() throws Exception {
    unzip(RELEASES.resolve("0.4.0.zip"));
    var archive = directory.resolve("own-archive");
    Instant before;
    try (var app = new Application(directory, "data", archive)) {
      app.awaitArchived();
      before = Instant.now();
      app.awaitArchived();
      var stored = RaftStore.get(app.system).storedEntities();
      await(stored.erase("State|1", TIMEOUT, Set.of("balances", "fillers")));
      assertThat(Node.get(app.system).placement().formatVersion())
          .isLessThan(FormatVersions.OF_0_5_0);
    }

    var restore =
        "backup restore @own-archive @new --without-group locks,reminders --time " + before;
    assertFails(restore, "balances, fillers");
    run(restore + " --even-if-erased").exits(0);

    try (var app = new Application(directory, "new", "off")) {
      assertThat(await(app.states(STATES).getObject("State|1")).value()).isEmpty();
      assertThat(app.events("Note|700")).isNotEmpty();
    }
  }

  private void unzipRelease(Path release) throws IOException {
    unzip(release);
    formatOfRelease = FormatMarker.check(directory.resolve("data")).orElseThrow().version();
  }

  private void assertContent(String name, long sum, ThrowingConsumer<StoredMachines> assertMachines)
      throws Exception {
    try (var app = new Application(directory, name, "off")) {
      // These come first, because the held lock expires when the node has run for 2 minutes.
      assertMachines.accept(StoredMachines.forReading(app.system, directory));
      assertSharedContent(app, sum);
      new StoredViews(app.system).assertContent();
    }
    assertThat(FormatMarker.check(directory.resolve(name)).orElseThrow().version())
        .as("only finalizing may raise the data beyond the oldest format that this build writes")
        .isEqualTo(FormatVersions.SUPPORTED.writtenAfter(formatOfRelease));
  }

  /** The kinds of data that 0.2.0 has had, too. */
  private void assertSharedContent(Application app, long sum) throws Exception {
    assertStoredEntities(app);
    assertEntitiesContinue(app);
    assertRepairsAndViews(app);
    assertThat(await(app.sum.read(new SumMachine.Get()))).isEqualTo(sum);
  }

  /** A recovery alone would miss the loss of a snapshot, or of the events before it. */
  private static void assertStoredEntities(Application app) throws Exception {
    var stored = EntityReader.of(app.system);
    assertThat(await(stored.ids("", Optional.empty(), 20)))
        .contains("Note|1", "Note|700", "State|1", "Account|kept")
        .doesNotContain("Account|deleted");

    assertThat(app.events("Note|1")).isEqualTo(Map.of(1L, "A", 2L, ".", 3L, "B"));
    assertThat(app.events("Note|700")).isEqualTo(Map.of(1L, "C"));
    assertThat(app.events("Account|kept"))
        .isEqualTo(Map.of(1L, new Account.Changed(5, 0), 2L, new Account.Changed(2, 1)));
    assertThat(app.events("Account|deleted")).isEmpty();
    assertThat(app.notesAfter(Offset.noOffset()))
        .extracting(EventEnvelope::event)
        .containsExactly("A", ".", "B", "C");

    var snapshot = await(stored.snapshot("Note|1", Long.MAX_VALUE)).orElseThrow();
    assertThat(snapshot.sequenceNr()).isEqualTo(3);
    assertThat(stored.deserialize(snapshot)).isEqualTo("a.b");

    var state = await(app.states(STATES).getObject("State|1"));
    assertThat(state.value()).contains(LARGE);
    assertThat(state.revision()).isEqualTo(1);
    assertThat(app.taggedStates())
        .extracting(DurableStateChange::persistenceId)
        .containsExactly("State|1");
  }

  private void assertEntitiesContinue(Application app) throws Exception {
    assertThat(await(Notebook.write(app.system, "Note|1", "d"))).isEqualTo("a.bd");
    assertThat(await(Notebook.write(app.system, "Note|700", "e"))).isEqualTo("ce");
    var offset = Offset.sequence(Long.parseLong(Files.readString(directory.resolve("offset"))));
    assertThat(app.notesAfter(offset))
        .extracting(EventEnvelope::event)
        .containsExactly("C", "D", "E");
    assertThat(app.deposit("kept", 1)).isEqualTo(8);
    assertThat(app.deposit("deleted", 1)).isEqualTo(1);
    assertThat(app.events("Account|deleted"))
        .as("the deletion has used number 2")
        .containsOnlyKeys(3L);
  }

  private static void assertRepairsAndViews(Application app) throws Exception {
    assertThat(await(app.states(TENANT_STATES).getObject("State|1")).value())
        .contains("of the tenant");
    assertThat(app.events("Account|repaired")).isEqualTo(Map.of(1L, new Account.Changed(4, 0)));

    var projections = RaftStore.get(app.system).projections();
    assertThat(app.row()).contains("1");
    assertThat(await(projections.status(NumberedView.VIEW.name())).state())
        .isEqualTo(ProjectionStatus.State.PAUSED);
    assertThatThrownBy(() -> await(projections.rebuild(BALANCES.name(), /* force= */ false)))
        .hasMessageContaining("events of its source were deleted");

    // The projection continues at its offset, so it adds only the two deposits since the start.
    assertThat(app.balances()).containsExactly(4L, 7L, 9L);
    app.projectBalances();
    await(ViewReader.of(app.system, BALANCES).awaitCurrent(List.of(Account.TAG), TIMEOUT));
    assertThat(app.balances()).containsExactly(4L, 8L, 10L);
    var status = await(projections.status(BALANCES.name()));
    assertThat(status.gap()).isEqualTo(ProjectionStatus.Gap.NONE);
    assertThat(status.rebuild()).isEmpty();
  }

  private static void zip(Path directory, Path target) throws IOException {
    try (var out =
            new ZipOutputStream(Files.newOutputStream(target, StandardOpenOption.CREATE_NEW));
        var files = Files.walk(directory)) {
      for (var file : files.filter(StoredFormatsTest::isData).sorted().toList()) {
        out.putNextEntry(new ZipEntry(directory.relativize(file).toString()));
        Files.copy(file, out);
      }
    }
  }

  /** Leaves out RocksDB's text log and native library. */
  private static boolean isData(Path file) {
    return Files.isRegularFile(file)
        && !file.getFileName().toString().matches("LOG(\\.old.*)?|librocksdb.*");
  }

  private void unzip(Path zip) throws IOException {
    try (var in = new ZipInputStream(Files.newInputStream(zip))) {
      for (var entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        var file = directory.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(in, file);
      }
    }
  }
}
