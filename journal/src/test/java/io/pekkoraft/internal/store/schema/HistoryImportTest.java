package io.pekkoraft.internal.store.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.ImportRequests.ImportHead;
import io.pekkoraft.internal.store.ImportRequests.ImportSlice;
import io.pekkoraft.internal.store.ImportRequests.OffsetRange;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HistoryImportTest {
  private static final String ID = "A|1";
  private static final int SLICE = Slices.sliceOf(ID);
  private static final long LAST = Offsets.next(Offsets.at(TestEvents.START_MICROS), SLICE);

  private final InMemoryEventGroup store =
      new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 42);

  @Test
  @DisplayName("the imported offsets are no part of the first gap, and later ones still are")
  void gap() {
    store.write(OffsetGaps.step(0, 2 * LAST));
    store.execute(new ImportSlice(SLICE, LAST, List.of(), List.of(), 0, List.of()));

    assertThat(OffsetGaps.contain(store, LAST)).isFalse();
    assertThat(OffsetGaps.contain(store, Offsets.next(LAST, SLICE))).isTrue();
  }

  @Test
  @DisplayName(
      "offsets that the old store has assigned after its export are refused, also beyond the first"
          + " gap")
  void afterTheExport() {
    store.execute(new ImportSlice(SLICE, LAST, List.of(), List.of(), 0, List.of()));

    assertThat(OffsetGaps.contain(store, Offsets.next(LAST, SLICE))).isTrue();
    assertThat(OffsetGaps.contain(store, Offsets.next(Offsets.reservedAfter(LAST), SLICE)))
        .isFalse();
  }

  @Test
  @DisplayName("a regrouping moves the end of the imported history with its slice")
  void regrouping() {
    var end = Mutations.builder().put(Keys.lastImportedOffset(1023), new byte[1]).build();

    var parts = new Regrouping(new GroupLayout(1), new GroupLayout(2)).divide(end, 0);
    assertThat(parts.values()).map(Mutations::size).containsExactly(0, end.size());
  }

  @Test
  @DisplayName("an offset that is ahead of the store, or of another slice, is refused")
  void wrongOffsets() {
    var events = TestEvents.append(ID, 1, 1).events();

    assertThatThrownBy(() -> store.execute(Append.imported(ID, events, List.of(LAST))))
        .hasMessageContaining("is too high");
    assertThatThrownBy(() -> Append.imported("A|2", events, List.of(LAST)))
        .hasMessageContaining("slice");
  }

  @Test
  @DisplayName("a head may be imported twice, but a late attempt can't hide the events after it")
  void head() {
    var head = new ImportHead(ID, 4, 2, 7, true);
    store.execute(head);
    store.execute(head);
    store.execute(TestEvents.append(ID, 5, 6));

    assertThatThrownBy(() -> store.execute(head)).isInstanceOf(SequenceConflict.class);
  }

  @Test
  @DisplayName("imported gaps are refused and exported again, until another import replaces them")
  void importedGaps() {
    var lost = Offsets.next(LAST, SLICE);
    var end = Offsets.next(lost, SLICE);
    var gap = new OffsetRange(LAST, lost);
    store.execute(new ImportSlice(SLICE, end, List.of(), List.of(), -1, List.of(gap)));

    assertThat(List.of(LAST, lost, end))
        .filteredOn(it -> OffsetGaps.contain(store, it))
        .containsExactly(lost);
    var reserved = new OffsetRange(end, Offsets.reservedAfter(end));
    assertThat(OffsetGaps.of(store, SLICE, reserved.to())).containsExactly(gap, reserved);

    store.execute(new ImportSlice(SLICE, end, List.of(), List.of(), 2, List.of()));
    assertThat(OffsetGaps.contain(store, lost)).isFalse();
  }

  @Test
  @DisplayName("an export has the gaps between writers, and that after a group's last write")
  void exportedGaps() {
    var last = Mutations.builder().addAll(OffsetGaps.step(LAST, LAST + 10));
    WriterHandover.putLastOffset(last, LAST + 20);
    store.write(last.addAll(OffsetGaps.step(LAST + 20, LAST + 99)).build());

    assertThat(OffsetGaps.of(store, SLICE, LAST + 30))
        .containsExactly(new OffsetRange(LAST, LAST + 10), new OffsetRange(LAST + 20, LAST + 30));
  }
}
