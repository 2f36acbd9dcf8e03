package io.pekkoraft.internal.projection.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the limit on the memory that a commit to a view may use. Even a small request can exceed
 * the limit if it deletes rows that have many index keys.
 */
@FullTier
class CommitRulesTest {
  private static final String NAME = "orders";
  private static final int BATCH_BYTES = 190 << 10;

  @Test
  @DisplayName("short index keys count with their objects, so two million of them are too many")
  void shortIndexKeys() {
    var row = rowWith(1000, 3);

    assertThat(delete(100, row)).isEqualTo(Outcome.COMMITTED);
    assertThat(delete(2000, row)).isEqualTo(Outcome.TOO_LARGE);
  }

  @Test
  @DisplayName(
      "a deletion of rows whose index keys exceed the heap is refused without keeping them")
  void moreThanTheHeap() {
    var row = rowWith(46, 1000);
    var rows = Math.toIntExact(Runtime.getRuntime().maxMemory() / (46 * 1000) + 1);

    assertThat(delete(rows, row)).isEqualTo(Outcome.TOO_LARGE);
  }

  private static byte[] rowWith(int indexKeys, int bytesEach) {
    var keys =
        IntStream.range(0, indexKeys)
            .mapToObj(key -> TestRows.utf8(("%" + bytesEach + "d").formatted(key)))
            .toList();
    return new ViewRowReader.Stored(1, TestRows.put("a", "").value().orElseThrow(), keys, 0)
        .encode();
  }

  private static Outcome delete(int rows, byte[] eachRow) {
    var group = new InMemoryEventGroup(ProjectionRules.DECIDER, BATCH_BYTES, () -> 1);
    group.execute(TestRows.register(NAME, TestRows.INDEXES));
    var deletions = IntStream.range(0, rows).mapToObj(row -> TestRows.delete("" + row));
    var commit = TestRows.commit(NAME, deletions.toArray(RowChange[]::new));
    var change =
        new MutationBuilder(WriterHandover.lastOffset(group), commit.slice(), 1, BATCH_BYTES);
    var store = new SameRowEverywhere(group, eachRow);
    return (Outcome) TestEvents.decide(commit, store).decision().applyTo(change);
  }

  /** Has a row for any key, and takes the memory of only one. */
  private record SameRowEverywhere(ReadHandle rest, byte[] row) implements ReadHandle {
    private static final byte[] PREFIX = new ProjectionKeys(NAME, 0).row(TestRows.key(""));

    @Override
    public Optional<byte[]> get(byte[] key) {
      return Arrays.mismatch(key, PREFIX) == PREFIX.length ? Optional.of(row) : rest.get(key);
    }

    @Override
    public long lastBatch() {
      return rest.lastBatch();
    }

    @Override
    public void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
      rest.scan(from, to, visitor);
    }

    @Override
    public void scanBackward(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
      rest.scanBackward(from, to, visitor);
    }
  }
}
