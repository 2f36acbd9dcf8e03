package io.pekkoraft.tool.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.TestEvents;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the behavior that the migration pipeline provides for every {@link RowSource}. The test
 * class itself acts as the source and serves rows from a list. Each test imports into its own
 * namespace.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class RowSourceTest implements RowSource, PassRunner.Progress {
  private final List<SourceRow> rows = new ArrayList<>();
  private final List<String> report = new ArrayList<>();
  private final Map<String, Long> idsByPass = new HashMap<>();
  private PersistenceSystems systems;
  private ActorSystem<Void> system;
  private RaftStorage journal;
  private String server = "";

  @Override
  public String server() {
    return server;
  }

  @Override
  public String identity() {
    return "a list";
  }

  @Override
  public void read(ScanContext scan, Consumer<SourceRow> consumer) {
    Collections.shuffle(rows, new Random(1));
    rows.forEach(consumer);
  }

  @Override
  public void begin(String pass, long ids) {
    idsByPass.put(pass, ids);
  }

  @Override
  public void advance() {}

  @BeforeAll
  void start(@TempDir Path directory) {
    systems = new PersistenceSystems(directory);
    system = systems.start("data", "");
  }

  @AfterAll
  void stop() {
    systems.close();
  }

  @BeforeEach
  void emptyBothSides() {
    rows.clear();
    report.clear();
    journal = new RaftStorage(system, Namespace.named(UUID.randomUUID().toString()));
  }

  private JournalImport plan(boolean isLenient) {
    var rules = new RowRules(new SourceFindings(report::add), isLenient, isLenient, false);
    return JournalImport.plan(this, journal, rules, new PassRunner(this));
  }

  private CopyTotals finish(boolean isLenient) {
    try (var run = plan(isLenient)) {
      return run.finish();
    }
  }

  private static Payload payload(int bytes) {
    return new Payload(-7, "m", Bytes.wrap(new byte[bytes]));
  }

  private EntityItem add(String id, EntityItem item, long offset) {
    rows.add(new SourceRow(id, item, offset));
    return item;
  }

  private EntityItem event(String id, long number, long offset) {
    var event =
        new EventRecord(number, 5, "w", payload(600), "v1", Optional.of(payload(1)), Set.of("t"));
    return add(id, new EntityItem.Event(event), offset);
  }

  private EntityItem snapshot(String id, long number, int bytes) {
    return add(id, new EntityItem.Snapshot(new SnapshotRecord(number, 5, payload(bytes))), 0);
  }

  @Test
  @DisplayName("rows in any order are copied, and a second run writes only what has changed")
  void repeatedCopy() {
    var expected = new ArrayList<>(List.of(add("long", new EntityItem.Deletion(9), 9)));
    LongStream.range(10, 1000).forEach(number -> expected.add(event("long", number, number)));
    add("long", new EntityItem.Deletion(1000), 1000);
    expected.add(event("long", 1001, 1001));
    var state = add("same", new EntityItem.State(7, 5, payload(1), "t"), 10);
    event("edited", 1, 1);
    event("removed", 1, 2);
    finish(false);

    rows.removeIf(row -> row.offset() <= 2);
    event("edited", 1, 2);
    expected.add(event("long", 1002, 1002));
    expected.add(snapshot("long", 0, 1));

    assertThat(finish(false)).isEqualTo(new CopyTotals(3, 993, 1, 1));
    assertThat(idsByPass).containsEntry("removing changed ids", 2L).containsEntry("copying", 2L);
    assertThat(journal.read("long").map(SourceRow::item).toList()).isEqualTo(expected);
    assertThat(journal.read("same").map(SourceRow::item)).containsExactly(state);
    assertThat(journal.read("removed").map(SourceRow::item)).isEmpty();
    assertThat(journal.workDirectory().resolve("run")).as("the payloads").doesNotExist();
  }

  @Test
  @DisplayName("another server may finish a copy, but does not replace a finished one")
  void otherServer() {
    event("a", 1, 1);
    try (var run = plan(false)) {
      run.copy();
    }
    server = "primary";
    finish(false);

    server = "other-tenant";

    assertThatThrownBy(() -> plan(false)).hasMessageContainingAll("from primary", "--namespace");
  }

  @Test
  @DisplayName("a source that changes during the final copy leaves it unfinished")
  void movingSource() {
    event("a", 1, 1);
    try (var run = plan(false)) {
      snapshot("a", 1, 1);
      assertThatThrownBy(run::finish).hasMessageContaining(CopyFailures.MOVED);
    }
    assertThat(journal.mark()).isPresent();
  }

  @Test
  @DisplayName("the check names the first cases of each obstacle, reports all, and writes nothing")
  void obstacles() {
    event("twice", 1, 1);
    event("twice", 1, 2);
    event("cut", 1, 3);
    add("cut", new EntityItem.Deletion(2), 4);
    event("zero", 0, 5);
    event("far", 1, Offsets.IMPORT_LIMIT);
    IntStream.range(0, 100).forEach(i -> event("colliding" + i, 1, 3));

    assertThatThrownBy(() -> plan(true))
        .hasMessageContainingAll(
            "Event 1 of twice",
            "Event 2 of cut",
            "Event 0 of zero",
            "Event 1 of far",
            "and 80 more");
    assertThat(report).filteredOn(line -> line.contains("has the offset 3")).hasSize(100);
    assertThat(journal.isEmpty()).isTrue();
  }

  @Test
  @DisplayName("unordered offsets and a large outdated snapshot wait for the operator's decision")
  void decisions() {
    event("a", 1, 2);
    event("a", 2, 1);
    snapshot("a", 1, SizeLimit.SNAPSHOT.bytes());
    snapshot("a", 2, 1);
    assertThatThrownBy(() -> plan(false))
        .hasMessageContainingAll("--accept-unordered-offsets", "--skip-outdated-snapshots");
    report.clear();

    assertThat(finish(true)).isEqualTo(new CopyTotals(1, 2, 1, 0));
    assertThat(report)
        .map(line -> line.split("\t")[0])
        .containsExactly("Event 2 of a", "Snapshot 1 of a");
  }

  @Test
  @DisplayName("the check names ids and tags that are too long together with their namespace")
  void longNames() {
    var longest = "ü".repeat(2029);
    event(longest, 1, 1);
    add("fits", new EntityItem.State(1, 5, payload(1), longest), 1);
    finish(false);
    var tooLong = longest + "x";
    event(tooLong, 1, 2);
    add("state", new EntityItem.State(1, 5, payload(1), tooLong), 2);
    var tagged = new EventRecord(1, 5, "w", payload(1), "", Optional.empty(), Set.of(tooLong));
    add("event", new EntityItem.Event(tagged), 3);

    assertThatThrownBy(() -> plan(false).close())
        .hasMessageContainingAll(
            "4096 bytes", "The id ü", "A tag of state", "A tag of event", CopyFailures.UNCHANGED);
  }

  @Test
  @DisplayName(
      "a run that ends right after it removed the mark is repeated, unless writes followed")
  void interruptedAtTheEnd() throws IOException {
    journal = new RaftStorage(systems.start("interrupted", ""), Namespace.DEFAULT);
    event("a", 1, 1);
    failAfterRemovingMark();

    assertThat(finish(false)).isEqualTo(new CopyTotals(1, 1, 0, 0));

    failAfterRemovingMark();
    var slice = Slices.sliceOf(Namespace.MIGRATION_MARKS.qualify(""));
    var besideMark =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> "b" + i)
            .filter(id -> Slices.sliceOf(id) == slice)
            .findFirst()
            .orElseThrow();
    journal.ask(new SaveSnapshot("a", TestEvents.snapshot(1, 1)));
    assertThatThrownBy(() -> finish(false)).hasMessageContaining("an application may have written");
    journal.ask(TestEvents.append(besideMark, 1, 1));
    assertThatThrownBy(() -> finish(false)).hasMessageContaining("an application may have written");
  }

  /** The step after the removal deletes a directory, which fails if that is not empty. */
  private void failAfterRemovingMark() throws IOException {
    var obstacle = journal.workDirectory().resolveSibling("unfinished-migration/obstacle");
    Files.createDirectories(obstacle);
    assertThatThrownBy(() -> finish(false)).hasMessageContaining("DirectoryNotEmpty");
    assertThat(journal.mark()).isEmpty();
    Files.delete(obstacle);
  }
}
