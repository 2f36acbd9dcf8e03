package io.pekkoraft.internal.projection.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RangeRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Scan;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests two aspects of a commit to a view. The commit must conflict with changes in the ranges of
 * rows that its handler has read. A change of so many rows that it needs several batches must be
 * atomic, which the tests check by interrupting the change after each batch.
 */
class ViewChangeTest {
  private static final String NAME = "orders";
  private static final int BATCH_BYTES = 64 << 10;
  private static final int ROWS = 100;

  private final InMemoryEventGroup group = newGroup();

  private static InMemoryEventGroup newGroup() {
    return new InMemoryEventGroup(ProjectionRules.DECIDER, BATCH_BYTES, () -> 1);
  }

  @BeforeEach
  void register() {
    group.execute(TestRows.register(NAME, TestRows.INDEXES));
  }

  private static Commit commit(
      List<StoredOffset> offsets, List<RangeRead> ranges, List<RowChange> changes) {
    var transaction =
        new Transaction(
            Optional.of("k"),
            TestRows.INDEXES,
            List.of(),
            ranges,
            changes,
            new Reservation(7, 0, 0, 0),
            0);
    return new Commit(NAME, 0, offsets, Optional.of(transaction));
  }

  @Test
  @DisplayName("a page that a handler has read conflicts with exactly the changes within it")
  void phantoms() {
    assertThat(commitAfter(TestRows.put("z", "", "c")))
        .as("a row enters")
        .isEqualTo(Outcome.CONFLICT);
    assertThat(commitAfter(TestRows.put("b", "", "x")))
        .as("an older row leaves")
        .isEqualTo(Outcome.CONFLICT);
    assertThat(commitAfter(TestRows.put("b", "new", "b")))
        .as("a row changes in place")
        .isEqualTo(Outcome.CONFLICT);
    assertThat(commitAfter(TestRows.delete("b"), TestRows.put("c", "", "c")))
        .as("a row replaces another")
        .isEqualTo(Outcome.CONFLICT);
    assertThat(commitAfter(TestRows.put("a", "", "a")))
        .as("a row enters before the page")
        .isEqualTo(Outcome.COMMITTED);
    assertThat(commitAfter(TestRows.delete("f")))
        .as("the row after the page leaves")
        .isEqualTo(Outcome.COMMITTED);
  }

  /** Reads the page with the rows b and d, lets another instance commit, and then commits. */
  private Outcome commitAfter(RowChange... changes) {
    var group = copyOf(this.group);

    List.of("b", "d", "f")
        .forEach(it -> group.execute(TestRows.commit(NAME, TestRows.put(it, "", it))));
    var range =
        new RowRange(
            "", Optional.of("i"), TestRows.utf8("b"), TestRows.utf8("h"), false, Optional.empty());
    var page =
        group.execute(new ScanRows(NAME, 0, List.of(new Scan(range, Detail.KEYS, 2)))).get(0);

    group.execute(TestRows.commit(NAME, changes));

    var late =
        commit(List.of(), List.of(RangeRead.of(range, page)), List.of(TestRows.put("sum", "")));
    return group.execute(late);
  }

  /** Replaces half of the rows, deletes the other half, and moves the offset. */
  private static Commit largeCommit(int revision) {
    var changes =
        IntStream.range(0, ROWS)
            .mapToObj(row ->
                revision == 2 && row % 2 == 0
                    ? TestRows.delete("" + row)
                    : TestRows.put("" + row, ("" + revision).repeat(4000), "v" + revision))
            .toList();
    var offset =
        new StoredOffset("k", false, revision, 7, Optional.of(SourcePositions.payloadOf(revision)));
    return commit(List.of(offset), List.of(), changes);
  }

  /** The group after each batch of a request, from its first to its last. */
  private List<InMemoryEventGroup> afterEachBatch(Commit commit) {
    var copies = new ArrayList<InMemoryEventGroup>();
    MutationBuilder change;
    do {
      change =
          new MutationBuilder(WriterHandover.lastOffset(group), commit.slice(), 1, BATCH_BYTES);
      TestEvents.decide(commit, group).decision().applyTo(change);
      var steps = change.finish();
      for (var at = 0; at < steps.size(); at++) {
        assertThat(steps.get(at).size()).isLessThanOrEqualTo(BATCH_BYTES);
        var batch = Mutations.builder().addAll(steps.get(at));
        if (at == steps.size() - 1) {
          WriterHandover.putLastOffset(batch, change.lastOffset());
        }
        group.write(batch.build());
        copies.add(copyOf(group));
      }
      assertThat(copies.size()).as("the batches of a request that ends").isLessThan(2 * ROWS);
    } while (change.followUp().repeats());
    return copies;
  }

  private static InMemoryEventGroup copyOf(InMemoryEventGroup original) {
    var all = Mutations.builder();
    original.scan(new byte[0], new byte[] {-1}, (key, value) -> all.put(key, value) != null);
    var copy = newGroup();
    copy.write(all.build());
    return copy;
  }

  private static String summaryOf(ProjectionState state, Stream<Payload> rows) {
    var values =
        rows.collect(
            Collectors.groupingBy(it -> (char) it.bytes().buffer().get(), Collectors.counting()));
    return "offset %d, %d rows %s"
        .formatted(state.offsetOf("k").revision(), state.view().orElseThrow().rows(), values);
  }

  private static String exported(InMemoryEventGroup stored) {
    var content = new ProjectionContent(stored);
    var state = content.projections().get(0);
    var rows = new ArrayList<Payload>();
    content.rows(state, row -> rows.add(row.value().orElseThrow()));
    return summaryOf(state, rows.stream());
  }

  private static String read(InMemoryEventGroup stored) {
    var rows =
        IntStream.range(0, ROWS)
            .mapToObj(row -> stored.execute(new ReadRows(NAME, List.of(TestRows.key("" + row)))))
            .flatMap(page -> page.rows().get(0).value().stream())
            .toList();
    return summaryOf(
        stored.execute(new ReadProjection(NAME, Optional.of("k"), false)), rows.stream());
  }

  @Test
  @DisplayName(
      "after any batch of a large change, readers, exports, writes and a new writer see all of it"
          + " or none")
  void eachBatch() {
    group.execute(largeCommit(1));
    var outcomes = new ArrayList<String>();

    for (var cut : afterEachBatch(largeCommit(2))) {
      var outcome = exported(cut);
      outcomes.add(outcome);
      assertThat(read(copyOf(cut))).isEqualTo(outcome);

      var handover = WriterHandover.read(cut);
      handover.cleanup().forEach(cut::write);
      var written = copyOf(cut);
      written.execute(TestRows.commit(NAME, TestRows.delete("99")));
      assertThat(
              written
                  .execute(new ReadRows(NAME, List.of(TestRows.key("99"))))
                  .rows()
                  .get(0)
                  .value())
          .isEmpty();
      var repeated = copyOf(cut);
      assertThat(repeated.execute(largeCommit(2))).isEqualTo(Outcome.COMMITTED);
      assertThat(read(repeated)).isEqualTo(read(group));

      // Nothing but the new writer's sweep is needed, or an erasure would miss the staged rows.
      handover.unswept().forEach(id -> cut.execute(new Sweep(id)));
      var kinds = new StringBuilder();
      cut.scan(
          new byte[0], new byte[] {-1}, (key, value) -> !kinds.append((char) key[0]).isEmpty());
      assertThat(kinds).doesNotContain("p", "u", "g");
      assertThat(read(cut)).isEqualTo(outcome);
    }

    assertThat(outcomes).hasSizeGreaterThan(6);
    assertThat(outcomes.stream().distinct())
        .containsExactly("offset 1, 100 rows {1=100}", "offset 2, 50 rows {2=50}");
  }

  @Test
  @DisplayName(
      "a reader of the offsets sees them move only with the last rows, so an erasure waits for"
          + " those")
  void offsetsComeLast() {
    group.execute(largeCommit(1));

    var cuts = afterEachBatch(largeCommit(2));

    assertThat(cuts.subList(0, cuts.size() - 1))
        .allMatch(it -> StoredBuild.list(it).get(0).offsetOf("k").revision() == 1);
  }
}
