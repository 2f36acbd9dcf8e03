package io.pekkoraft.internal.projection.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.view.LoadedRows.Misses;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.TestClient;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests the limit on the memory for the rows that the queries of one view transaction load. */
@FullTier
class LoadedRowsTest {
  private static final String NAME = "orders";
  private static final int ROWS = 1000;

  /** A match, its key, its position and its value are at least six objects on the heap. */
  private static final int MIN_HEAP_BYTES_PER_ROW = 128;

  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> 1);

  private final EventClient client =
      new TestClient() {
        @Override
        public GroupLayout layout() {
          return new GroupLayout(1);
        }

        @Override
        public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
          return CompletableFuture.completedStage(group.execute(request));
        }
      };

  @Test
  @DisplayName("tiny rows count with their objects, so that loading ends before they fill the heap")
  void tinyRows() {
    var registration = group.execute(TestRows.register(NAME, TestRows.INDEXES));
    var rows = IntStream.range(0, ROWS).mapToObj(row -> TestRows.put("" + row, ""));
    group.execute(TestRows.commit(NAME, rows.toArray(RowChange[]::new)));
    var stored = new StoredProjection(NAME, client, Duration.ZERO);
    var loaded =
        new LoadedRows(
            new RowSource(new InstanceRun(stored, "k", 0, registration), Optional.empty()));

    var matches = 0L;
    for (var query = 0; loaded.bytes() <= LoadedRows.MAX_BYTES; query++) {
      var range = loaded.rangeOf(allRows(query), Detail.KEYS);
      var misses = new Misses();
      misses.add(range, ROWS);
      while (loaded.lacks(misses)) {
        CompletionStages.await(loaded.fetch(misses)).run();
      }
      assertThat(range.matches).isNotEmpty();
      matches += range.matches.size();
    }

    assertThat(matches * MIN_HEAP_BYTES_PER_ROW)
        .isBetween(LoadedRows.MAX_BYTES / 2, LoadedRows.MAX_BYTES);
  }

  /** Each query has another upper bound, so that it is loaded by itself. */
  private static RowRange allRows(int query) {
    return new RowRange(
        "",
        Optional.empty(),
        TestRows.utf8(""),
        TestRows.utf8("z" + query),
        false,
        Optional.empty());
  }
}
