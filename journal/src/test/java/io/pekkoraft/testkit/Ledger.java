package io.pekkoraft.testkit;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import java.util.List;
import java.util.stream.Stream;

/**
 * A row in the view of a {@link LedgerLoad}. Each entity has one row, which lists the events that
 * were applied to it. An oracle can therefore detect a missing, repeated or misplaced event from
 * the row alone, without tracking offsets or projection instances.
 *
 * @param numbers the sequence numbers of the events, in the order in which they were applied
 * @param audited the sequence numbers of the events that the second release of the application has
 *     applied. The first release does not know this field, and drops it from each row that it
 *     writes
 */
record Ledger(List<Long> numbers, List<Long> audited) implements CborSerializable {
  static final String NAME = "ledgers";
  static final String TYPE = "Ledger";
  static final String TAG = "posted";
  static final Ledger EMPTY = new Ledger(List.of(), List.of());

  /** The row that all instances compete for. Its only number counts the events of all others. */
  static final String TOTAL = "total";

  static final ViewIndex<Ledger, Number> SIZE = ViewIndex.number("size", it -> it.numbers.size());
  static final ViewIndex<Ledger, Number> AUDITS =
      ViewIndex.number("audits", it -> it.audited.size());

  /** An event of an entity. */
  record Ref(String id, long number) {
    @Override
    public String toString() {
      return "event " + number + " of " + id;
    }
  }

  /** A version of the application. */
  enum Release {
    FIRST(View.of(NAME, Ledger.class).withIndex(SIZE)),
    SECOND(FIRST.view.withVersion(2).withIndex(AUDITS));

    final View<Ledger> view;

    Release(View<Ledger> view) {
      this.view = view;
    }

    void apply(ViewTransaction<Ledger> rows, Ref event) {
      rows.update(TOTAL, EMPTY, total -> new Ledger(List.of(total.count() + 1), List.of()));
      rows.update(
          event.id(),
          EMPTY,
          row ->
              new Ledger(
                  with(row.numbers, event), this == FIRST ? List.of() : with(row.audited, event)));
    }

    private static List<Long> with(List<Long> numbers, Ref event) {
      return Stream.concat(numbers.stream(), Stream.of(event.number())).toList();
    }
  }

  /** Of the row {@link #TOTAL}. */
  long count() {
    return numbers.isEmpty() ? 0 : numbers.get(0);
  }
}
