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
 * The uncommitted changes to the rows of a view (a read model in the event store), with at most one
 * change per key. The changes come from one or more calls of the projection handler that fills the
 * view.
 *
 * <p>A handler must see its own changes, even in a query by key range or by index. The changes can
 * therefore be searched in the same order as the stored rows, so that {@link HandlerCall} can merge
 * the two. This class is not thread-safe.
 */
final class RowChanges {
  private final Map<String, RowChange> byKey = new LinkedHashMap<>();

  // The written (not deleted) rows. The map rows is sorted by row key, and the map indexEntries by
  // index key and then by row key. Both maps are null until a query first needs them, because most
  // handlers make no queries.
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

  /**
   * Returns the new value of a row, or empty if the change deletes the row. The key must have a
   * change.
   */
  Optional<Payload> valueOf(String key) {
    return byKey.get(key).value();
  }

  Collection<RowChange> all() {
    return byKey.values();
  }

  /** Returns the approximate number of bytes that the changes add to a commit. */
  long bytes() {
    return bytes;
  }

  /**
   * Returns the first {@code limit} written rows within the range, in the order of the range,
   * excluding the keys that match {@code isHidden}. A row with several values in an index appears
   * only once.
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
