package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.store.Payload;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Changes of rows that are not committed yet, at most one for each key. A handler must see its own
 * changes, also in a query by range or by index. So they can be searched in the order of the store,
 * and merged with the stored rows. Not thread-safe.
 */
final class RowChanges {
  private final Map<String, RowChange> byKey = new LinkedHashMap<>();

  // The rows that are put, by their positions. Both are null until the first query, because most
  // handlers have none.
  private @Nullable NavigableMap<Bytes, RowChange> rows;
  private @Nullable NavigableMap<Bytes, RowChange> indexEntries;

  private long bytes;

  void put(RowChange change) {
    var replaced = byKey.put(change.key(), change);
    bytes += change.bytes() - (replaced == null ? 0 : replaced.bytes());
    if (rows != null) {
      if (replaced != null) {
        forEachPosition(replaced, NavigableMap::remove);
      }
      forEachPosition(change, (sorted, position) -> sorted.put(position, change));
    }
  }

  private void forEachPosition(
      RowChange change, BiConsumer<NavigableMap<Bytes, RowChange>, Bytes> action) {
    if (change.value().isPresent()) {
      action.accept(rows, RowRange.positionOf(Bytes.EMPTY, change.key()));
      change
          .indexKeys()
          .forEach(it -> action.accept(indexEntries, RowRange.positionOf(it, change.key())));
    }
  }

  void putAll(RowChanges later) {
    later.all().forEach(this::put);
  }

  boolean has(String key) {
    return byKey.containsKey(key);
  }

  /** Of a key that has a change; empty if that deletes the row. */
  Optional<Payload> valueOf(String key) {
    return byKey.get(key).value();
  }

  Collection<RowChange> all() {
    return byKey.values();
  }

  /** About what they add to a commit. */
  long bytes() {
    return bytes;
  }

  /**
   * The first rows that are put within a range, in its order. A row with several values in an index
   * appears once.
   */
  List<MatchedRow> find(RowRange range, int limit, Predicate<String> isHidden) {
    var found = new ArrayList<MatchedRow>();
    if (byKey.isEmpty() || range.lower().compareTo(range.upper()) >= 0) {
      return found;
    } else if (rows == null) {
      rows = new TreeMap<>(Bytes::compareTo);
      indexEntries = new TreeMap<>(Bytes::compareTo);
      all().forEach(it -> forEachPosition(it, (sorted, position) -> sorted.put(position, it)));
    }
    var within =
        (range.index().isPresent() ? indexEntries : rows)
            .subMap(range.lower(), true, range.upper(), false);
    for (var entry : (range.isDescending() ? within.descendingMap() : within).entrySet()) {
      var row = entry.getValue();
      if (found.size() == limit) {
        break;
      } else if (!isHidden.test(row.key())
          && range.isFirstEntry(entry.getKey(), row.key(), row.indexKeys())) {
        found.add(new MatchedRow(entry.getKey(), row.key(), row.value()));
      }
    }
    return found;
  }
}
