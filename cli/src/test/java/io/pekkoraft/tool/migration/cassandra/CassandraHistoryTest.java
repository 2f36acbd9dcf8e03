package io.pekkoraft.tool.migration.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.datastax.oss.driver.api.core.uuid.Uuids;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.PipelineParts;
import io.pekkoraft.tool.migration.SourceFindings;
import io.pekkoraft.tool.migration.SourceRow;
import io.pekkoraft.tool.migration.cassandra.CassandraDecisions.Duplicates;
import io.pekkoraft.tool.migration.cassandra.CassandraDecisions.TagOnly;
import io.pekkoraft.tool.migration.cassandra.CassandraHistory.Stored;
import io.pekkoraft.tool.migration.cassandra.CassandraTables.Consistency;
import io.pekkoraft.tool.migration.jdbc.WayBack;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the rules by which a migration from Cassandra reconstructs an entity's history, without a
 * Cassandra server. In the test data, "A2" means the event with sequence number 2 that was written
 * by writer A.
 */
@FullTier
class CassandraHistoryTest {
  @TempDir private Path directory;

  private final Map<String, TimeUuid> projections = new HashMap<>();
  private Duplicates duplicates = Duplicates.STOP;
  private TagOnly tagOnly = TagOnly.STOP;
  private boolean forces;
  private long deletedTo;
  private long snapshot;

  private record Copy(List<SourceRow> rows, List<String> continuations, String differences) {
    String history() {
      return rows.stream()
          .map(SourceRow::item)
          .map(item ->
              (item instanceof EntityItem.Event it ? it.value().writer() : "deleted")
                  + item.number())
          .collect(Collectors.joining(" "));
    }

    long offset(int index) {
      return rows.get(index).offset();
    }
  }

  @Test
  @DisplayName("overlapping writers stop the copy, and each choice gives its own history")
  void overlappingWriters() {
    Stored[] rows = {
      row("A1", 1), row("A2", 2), row("B2", 3), row("B3", 4), row("A3", 5), row("A4", 6)
    };
    assertThatThrownBy(() -> copy(rows))
        .hasMessageContainingAll("--duplicates", "Event 2 of e, by [A, B]", "Event 4 of e");
    duplicates = Duplicates.FIRST;
    assertThat(copy(rows).history()).isEqualTo("A1 A2 B3 A4");
    duplicates = Duplicates.LAST;
    assertThat(copy(rows).history()).isEqualTo("A1 B2 A3 A4");
    duplicates = Duplicates.REPLAY;
    assertThat(copy(rows).history()).isEqualTo("A1 B2 B3");
    for (snapshot = 3; snapshot <= 4; snapshot++) {
      assertThat(copy(rows).history()).isEqualTo("A1 B2 B3 A4");
    }
  }

  @Test
  @DisplayName("rows up to deleted_to stay deleted, and their numbers stay used")
  void deletion() {
    deletedTo = 2;
    assertThat(copy(row("A2", 1), row("B2", 2), row("B3", 3)).history()).isEqualTo("deleted2 B3");
    assertThat(copy().history()).isEqualTo("deleted2");
    assertThat(WayBack.keeps(copy().offset(0))).as("on the way back").isFalse();
  }

  @Test
  @DisplayName(
      "an event of the tag view alone stops the copy, and is restored only behind a snapshot")
  void onlyInTagView() {
    deletedTo = 3;
    Stored[] rows = {
      inView("A2", 2, "t"), inView("A2", 2, "u"), row("A4", 4), inView("A5", 5, "t")
    };
    assertThatThrownBy(() -> copy(rows)).hasMessageContainingAll("--tag-only", "Event 2 of e");
    tagOnly = TagOnly.RESTORE;
    snapshot = 2;
    assertThat(copy(rows).history()).isEqualTo("deleted3 A4");
    snapshot = 3;
    var restored = copy(rows);
    assertThat(restored.history()).isEqualTo("deleted1 A2 A4");
    assertThat(((EntityItem.Event) restored.rows.get(1).item()).value().tags())
        .containsOnly("t", "u");
    tagOnly = TagOnly.DROP;
    assertThat(copy(rows).history()).isEqualTo("deleted3 A4");
  }

  @Test
  @DisplayName("restored events must not lower the highest sequence number of their entity")
  void restoredBelowDeletion() {
    deletedTo = 3;
    snapshot = 3;
    tagOnly = TagOnly.RESTORE;

    assertThatThrownBy(() -> copy(inView("A2", 2, "t")))
        .hasMessageContainingAll("--tag-only=drop", "Event 3 of e");
    assertThat(copy(inView("A2", 2, "t"), inView("A3", 3, "t")).history())
        .isEqualTo("deleted1 A2 A3");
    tagOnly = TagOnly.DROP;
    assertThat(copy(inView("A2", 2, "t")).history()).isEqualTo("deleted3");
  }

  @Test
  @DisplayName("an event that a projection may not have reached is dropped only by force")
  void unprojected() {
    deletedTo = 2;
    tagOnly = TagOnly.DROP;
    Stored[] rows = {inView("A1", 1, "t"), inView("A2", 2, "u")};
    projections.putAll(Map.of("done/t", at(1), "behind/u", at(1), "unknown/0", at(1)));
    assertThatThrownBy(() -> copy(rows))
        .hasMessageContainingAll("--drop-unprojected", "behind/u", "unknown/0")
        .hasMessageNotContaining("done/t");
    forces = true;
    assertThat(copy(rows).differences).contains("behind/u");
  }

  @Test
  @DisplayName("missing events stop the copy if a recovery needs them")
  void gaps() {
    Stored[] rows = {row("A2", 1), row("A4", 2)};
    assertThatThrownBy(() -> copy(rows))
        .hasMessageContainingAll("--allow-gaps", "Event 2 of e", "Event 4 of e");
    forces = true;
    assertThat(copy(rows).history()).isEqualTo("A2 A4");
    snapshot = 3;
    assertThat(copy(rows).differences).isEmpty();
  }

  @Test
  @DisplayName(
      "a clock that goes back neither reorders an entity nor lets a projection skip an event")
  void clockGoesBack() {
    projections.put("p/t", at(5));
    var copy = copy(row("A1", 1), row("A2", 9), row("B3", 4), row("B4", 6));
    assertThat(copy.history()).isEqualTo("A1 A2 B3 B4");
    assertThat(copy.rows).extracting(SourceRow::offset).isSorted().doesNotHaveDuplicates();
    assertThat(copy.continuations).containsExactly("p/t continues after offset " + copy.offset(0));
    assertThat(copy.differences).contains("earlier time", "Event 3 of e");
  }

  @Test
  @DisplayName("a missing tag row is listed, and the projection of that tag continues before it")
  void missingTagRow() {
    projections.putAll(Map.of("p/t", at(3), "p/u", at(3)));
    var copy = copy(row("A1", 1), row("A2", 2, "t", "u"), inView("A2", 2, "u"), row("A3", 3));
    assertThat(copy.differences).contains("The tag view lacks", "Event 2 of e, in [t]");
    assertThat(copy.continuations)
        .contains(
            "p/t continues after offset " + copy.offset(0),
            "p/u continues after offset " + copy.offset(2));
  }

  @Test
  @DisplayName("a tag row with another payload is listed")
  void otherPayload() {
    var edited = row("A1", 1, "t").event().withPayload(new Payload(1, "other", Bytes.EMPTY));
    assertThat(copy(row("A1", 1, "t"), new Stored(at(1), edited, true)).differences)
        .contains("another payload");
  }

  @Test
  @DisplayName("an offset does not depend on other events of its millisecond, and is always valid")
  void offsets() {
    var first = at(1);
    var otherJvm = new TimeUuid(first.ticks(), first.node() + (1L << 57));
    var next = new TimeUuid(first.ticks() + 1, first.node());
    assertThat(otherJvm.offsetAfter(first.offsetAfter(0))).isEqualTo(otherJvm.offsetAfter(0));
    assertThat(next.offsetAfter(otherJvm.offsetAfter(0))).isEqualTo(next.offsetAfter(0));
    assertThat(new TimeUuid(0, 0).offsetAfter(0)).isOne();
    assertThat(new TimeUuid(1L << 60, 0).offsetAfter(0)).isLessThan(Offsets.IMPORT_LIMIT);
  }

  @Test
  @DisplayName("the driver gets the operator's settings, but reads with a quorum")
  void driverSettings() {
    var given =
        ConfigFactory.parseString(
            """
            shop { password = secret, other = ${NOT_SET} }
            datastax-java-driver.basic.request.consistency = ONE
            datastax-java-driver.advanced.auth-provider.password = ${shop.password}
            """);
    var driver = CassandraTables.driverSettings(given, Consistency.QUORUM);
    assertThat(driver.getString("basic.request.consistency")).isEqualTo("QUORUM");
    assertThat(driver.getString("advanced.auth-provider.password")).isEqualTo("secret");
    assertThatThrownBy(
            () -> CassandraTables.driverSettings(given.withoutPath("shop"), Consistency.QUORUM))
        .hasMessageContaining("${shop.password}");
  }

  private Copy copy(Stored... stored) {
    try (var scratch = PipelineParts.temporaryTables(directory.resolve("scratch"))) {
      var findings = new SourceFindings(line -> {});
      var timeline =
          new CassandraTimeline(
              PipelineParts.scan(null, scratch).table("timeline"), findings, projections);
      var decisions = new CassandraDecisions(duplicates, Map.of(), tagOnly, forces, forces);
      var history = new CassandraHistory("e", decisions, findings, timeline);
      history.deletedTo(deletedTo);
      history.snapshotAt(snapshot);
      List.of(stored).forEach(history::add);
      history.end();
      var rows = new ArrayList<SourceRow>();
      var continuations = timeline.end(forces, rows::add);
      PipelineParts.requireNoObstacles(findings);
      return new Copy(rows, continuations, findings.differences());
    }
  }

  private static Stored row(String name, long millis, String... tags) {
    var number = Long.parseLong(name.substring(1));
    var payload = new Payload(1, "", Bytes.EMPTY);
    var event =
        new EventRecord(
            number, millis, name.substring(0, 1), payload, "", Optional.empty(), Set.of(tags));
    return new Stored(at(millis), event, false);
  }

  private static Stored inView(String name, long millis, String tag) {
    return new Stored(at(millis), row(name, millis, tag).event(), true);
  }

  private static TimeUuid at(long millis) {
    return TimeUuid.of(Uuids.startOf(1_700_000_000_000L + millis));
  }
}
