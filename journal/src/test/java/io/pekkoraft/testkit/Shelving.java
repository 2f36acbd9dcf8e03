package io.pekkoraft.testkit;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.ViewTable;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * An event of a {@link ShelfLoad}. The changes that an event makes depend on the ranges of rows
 * that it reads. The view therefore shows in which order the events took effect, and whether each
 * event saw the changes of all earlier events.
 *
 * @param number the unique number of the event
 */
record Shelving(Kind kind, int number, int shelf, int height) implements CborSerializable {
  enum Kind {
    /** Adds a box whose height is the number of boxes on its shelf. */
    ADD,
    /** Adds a box whose height is the number of boxes, on all shelves, of about this height. */
    COMPARE,
    /** Raises all boxes of about this height. */
    RAISE,
    /** Moves the highest box to this shelf. */
    MOVE_HIGHEST,
    /** Removes the boxes of a shelf. */
    CLEAR,
    /** Raises the first box of a shelf, which it looks up by its key. */
    TOUCH,
    /** Rewrites all panels, which takes several Raft commands. */
    PAINT
  }

  static final int PANEL_COUNT = 60;

  static final ViewIndex<Long, Number> HEIGHT = ViewIndex.number("height", it -> it);

  /** By shelf and number. */
  static final ViewTable<Long> BOXES =
      ViewTable.of("boxes", Long.class).withKey(Integer.class, Integer.class).withIndex(HEIGHT);

  static final ViewTable<String> PANELS =
      ViewTable.of("panels", String.class).withKey(Integer.class);
  static final View<Void> VIEW = View.of("shelves").withTable(BOXES).withTable(PANELS);

  /** The view after some events, one after the other. */
  static final class Model {
    final NavigableMap<List<Integer>, Long> boxes =
        new TreeMap<>(
            Comparator.<List<Integer>, Integer>comparing(it -> it.get(0))
                .thenComparing(it -> it.get(1)));
    List<String> panels = List.of();

    List<ViewRow<Long>> rows() {
      return boxes.entrySet().stream()
          .map(it -> new ViewRow<>(ViewKey.of(it.getKey().toArray()), it.getValue()))
          .toList();
    }
  }

  private String paint() {
    return (number + " ").repeat(8000).substring(0, 8000);
  }

  void applyTo(ViewTransaction<Void> rows) {
    var boxes = rows.table(BOXES);
    var own = ViewKey.of(shelf, number);
    var similar = BOXES.by(HEIGHT).atLeast(height).below(height + 3);
    switch (kind) {
      case ADD -> boxes.put(own, rows.count(BOXES.byKey().within(shelf)));
      case COMPARE -> boxes.put(own, rows.count(similar));
      case RAISE -> rows.updateAll(similar, it -> it + 1);
      case MOVE_HIGHEST -> {
        for (var box : rows.query(BOXES.by(HEIGHT).descending(), 1)) {
          boxes.delete(box.compoundKey());
          boxes.put(own, box.value() / 2);
        }
      }
      case TOUCH -> boxes.update(ViewKey.of(shelf, 0), 0L, it -> (it + 1) % 4);
      case CLEAR -> rows.deleteAll(BOXES.byKey().within(shelf));
      case PAINT -> {
        IntStream.range(0, PANEL_COUNT)
            .forEach(it -> rows.table(PANELS).put(ViewKey.of(it), paint()));
        boxes.put(own, 0L);
      }
    }
  }

  void applyTo(Model model) {
    var boxes = model.boxes;
    var own = List.of(shelf, number);
    Predicate<Long> isSimilar = it -> it >= height && it < height + 3;
    switch (kind) {
      case ADD -> boxes.put(own, boxes.keySet().stream().filter(it -> it.get(0) == shelf).count());
      case COMPARE -> boxes.put(own, boxes.values().stream().filter(isSimilar).count());
      case RAISE -> boxes.replaceAll((key, it) -> isSimilar.test(it) ? it + 1 : it);
      case MOVE_HIGHEST ->
          boxes.descendingKeySet().stream()
              .max(Comparator.comparing(boxes::get))
              .ifPresent(highest -> boxes.put(own, boxes.remove(highest) / 2));
      case TOUCH ->
          boxes.put(List.of(shelf, 0), (boxes.getOrDefault(List.of(shelf, 0), 0L) + 1) % 4);
      case CLEAR -> boxes.keySet().removeIf(it -> it.get(0) == shelf);
      case PAINT -> {
        model.panels = Collections.nCopies(PANEL_COUNT, paint());
        boxes.put(own, 0L);
      }
    }
  }
}
