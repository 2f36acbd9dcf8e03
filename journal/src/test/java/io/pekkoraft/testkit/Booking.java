package io.pekkoraft.testkit;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * An event of the simulated application {@link ViewLoad}, which adds an amount to the balances in
 * some rows of a view. A row whose balance is 0 is deleted. Additions commute, so the contents of
 * the view do not depend on the order in which the projection's instances commit.
 *
 * @param failsUntil the virtual time, in nanoseconds, before which every handler fails on this
 *     event
 */
record Booking(List<String> keys, long amount, long failsUntil) implements CborSerializable {
  /** The row that all instances compete for. */
  static final String TOTAL = "total";

  static final ViewIndex<Long, Number> BALANCE = ViewIndex.number("balance", balance -> balance);
  static final ViewIndex<Long, String> CREDIT =
      ViewIndex.text("credit", balance -> balance > 0 ? balance.toString() : null);

  static final View<Long> VIEW = View.of("balances", Long.class).withIndex(BALANCE);

  /** As the next version of the application declares it. */
  static final View<Long> UPGRADED_VIEW = VIEW.withIndex(CREDIT);

  void applyTo(ViewTransaction<Long> rows) {
    for (var key : keys) {
      rows.update(key, 0L, balance -> balance + amount);
      if (rows.get(key).orElseThrow() == 0) {
        rows.delete(key);
      }
    }
  }

  void failIfEarly(long now) {
    if (now < failsUntil) {
      throw new IllegalStateException("The handler fails on purpose.");
    }
  }

  /** The rows that these events must give, in the order of their keys. */
  static List<ViewRow<Long>> fold(Stream<Booking> events) {
    var balances = new TreeMap<String, Long>();
    events.forEach(
        event -> event.keys.forEach(key -> balances.merge(key, event.amount, Long::sum)));
    return balances.entrySet().stream()
        .filter(row -> row.getValue() != 0)
        .map(row -> new ViewRow<>(row.getKey(), row.getValue()))
        .toList();
  }

  /** What an index must have of these rows. */
  static List<ViewRow<Long>> inOrderOf(ViewIndex<Long, ?> index, List<ViewRow<Long>> rows) {
    Comparator<Long> order =
        index == BALANCE ? Comparator.naturalOrder() : Comparator.comparing(String::valueOf);
    return rows.stream()
        .filter(row -> !index.valuesOf(row.value()).get(0).isEmpty())
        .sorted(Comparator.comparing(ViewRow::value, order))
        .toList();
  }
}
