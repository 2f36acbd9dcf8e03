package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.util.PersistenceIds;
import io.pekkoraft.internal.eventstore.EventRequest.ListTypes;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Finds the entity types of a group. The heads of one type are adjacent in a slice, so the scan
 * skips the rest of a type after its first entity.
 */
final class TypeScan {
  /** Limits the work in a slice that has many tombstones, or many ids without a type. */
  private static final int MAX_SKIPPED = 1000;

  private final StoreView view;
  private final SortedSet<String> types = new TreeSet<>();
  private int skipped;

  /** The type at which the latest scan has stopped; empty at the end of a slice. */
  private String found = "";

  private TypeScan(StoreView view) {
    this.view = view;
  }

  static List<String> read(ListTypes request, StoreView view) {
    var scan = new TypeScan(view);
    for (var slice = request.slice(); slice <= request.lastSlice(); slice++) {
      scan.scan(slice);
    }
    return List.copyOf(scan.types);
  }

  private void scan(int slice) {
    var from = Keys.heads(slice, "");
    var to = Keys.endOf(from);
    skipped = 0;
    while (types.size() < ListTypes.MAX_TYPES) {
      found = "";
      view.scan(from, to, this::visit);
      if (found.isEmpty()) {
        return;
      }
      types.add(found);
      from = Keys.endOf(Keys.heads(slice, found + "|"));
    }
  }

  private boolean visit(byte[] key, byte[] head) {
    var id = Keys.idOf(key);
    var type = PersistenceIds.typeOf(id);
    if (type.isEmpty()) {
      return ++skipped < MAX_SKIPPED;
    }
    if (types.contains(type) || Head.decode(head).summary(id).exists() || ++skipped > MAX_SKIPPED) {
      found = type;
    }
    return found.isEmpty();
  }
}
