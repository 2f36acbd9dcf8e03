package io.pekkoraft.internal.projection.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Backfill;
import io.pekkoraft.internal.projection.state.ProjectionRequests.IndexedRow;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests what happens when a new index of a view cannot be filled because it fails on an existing
 * row. In each test, the view starts with one row and the working index "i", and a new release of
 * the application adds the indexes "j" and "k".
 */
class FailedIndexTest {
  private static final String NAME = "sums";
  private static final List<String> ALL = List.of("i", "j", "k");

  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> 1);

  @BeforeEach
  void declareNewIndexes() {
    group.execute(TestRows.register(NAME, TestRows.INDEXES));
    group.execute(TestRows.commit(NAME, TestRows.put("ann", "value", keyIn("i"))));
    group.execute(TestRows.register(NAME, ALL));
  }

  private static String keyIn(String index) {
    return index + "\0value";
  }

  private static String failureOf(String index) {
    return "\0" + index + "\0";
  }

  private ViewState view() {
    return group.execute(new ReadProjection(NAME, Optional.empty(), false)).view().orElseThrow();
  }

  private void backfill(String... indexKeys) {
    var row = group.execute(new ReadRows(NAME, List.of(TestRows.key("ann")))).rows().get(0);
    var keys = Stream.of(indexKeys).map(TestRows::utf8).toList();
    var rows = List.of(new IndexedRow(row.key(), row.revision(), keys));
    group.execute(new Backfill(NAME, 0, view().indexes().changedAt(), rows, Optional.empty()));
  }

  /** The entries of all indexes, of which the test's one row has at most one in each. */
  private long entries(String index) {
    return group.execute(TestRows.scan(NAME, Optional.of(index), 10)).get(0).count();
  }

  @Test
  @DisplayName("only the index that fails on a row rejects queries, and says why")
  void onlyThatIndex() {
    backfill(keyIn("i"), failureOf("j"), keyIn("k"));

    assertThat(view().indexes().usable()).containsExactly("i", "k");
    assertThatThrownBy(() -> entries("j")).hasMessageContaining("has failed");
    assertThat(group.execute(new SampleRows(NAME, 0, RowKeys.UNNAMED, false)).completeIndexes())
        .containsExactly("i", "k");
  }

  @Test
  @DisplayName("an index in use keeps the entries of a row that the backfill cannot read")
  void unreadableRow() {
    backfill(failureOf("i"), failureOf("j"), failureOf("k"));

    assertThat(view().indexes().usable()).containsExactly("i");
    var row = group.execute(new SampleRows(NAME, 0, RowKeys.UNNAMED, false)).rows().get(0);
    assertThat(row.indexKeys()).contains(TestRows.utf8(keyIn("i")));
  }

  @Test
  @DisplayName("the start of an instance fills a failed index again")
  void correctedRelease() {
    backfill(keyIn("i"), failureOf("j"), keyIn("k"));

    group.execute(TestRows.register(NAME, ALL));
    assertThat(view().indexes().backfillFrom()).isPresent();

    backfill(keyIn("i"), keyIn("j"), keyIn("k"));
    assertThat(view().indexes().usable()).isEqualTo(ALL);
  }

  @Test
  @DisplayName("the failure ends when the row is deleted")
  void deletedRow() {
    backfill(keyIn("i"), failureOf("j"), keyIn("k"));

    group.execute(TestRows.commit(NAME, TestRows.delete("ann")));

    assertThat(view().indexes().usable()).isEqualTo(ALL);
    assertThat(entries("j")).isZero();
  }
}
