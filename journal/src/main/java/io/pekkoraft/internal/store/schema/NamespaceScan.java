package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.store.EventRequest.ListNamespaces;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Lists the namespaces that have persistence ids in a range of slices, except the default namespace
 * and {@link Namespace#MIGRATION_MARKS}. A namespace separates the ids of one tenant from those of
 * other tenants. Each namespace other than the default one is stored as a prefix of its ids.
 *
 * <p>The scan reads the keys of the {@link EntityHead} records, of which each id has one. Within a
 * slice, the keys with the same prefix are adjacent. The scan therefore reads only the first id
 * with each prefix, and then seeks past the remaining ids with that prefix.
 */
final class NamespaceScan {
  private NamespaceScan() {}

  static List<String> read(ListNamespaces request, ReadHandle handle) {
    var names = new TreeSet<String>();
    for (var slice = request.slice(); slice <= request.lastSlice(); slice++) {
      var qualified = Keys.heads(slice, "@");
      var end = Keys.endOf(qualified);
      var found = first(handle, qualified, end);
      while (found.isPresent()) {
        names.add(found.get().name());
        found = first(handle, Keys.endOf(Keys.heads(slice, found.get().prefix())), end);
      }
    }
    names.remove(Namespace.MIGRATION_MARKS.name());
    return List.copyOf(names);
  }

  private static Optional<Namespace> first(ReadHandle handle, byte[] from, byte[] to) {
    var found = new ArrayList<Namespace>();
    handle.scan(
        from,
        to,
        (key, head) -> {
          var namespace = Namespace.of(Keys.idOf(key));
          if (!namespace.equals(Namespace.DEFAULT)) {
            found.add(namespace);
          }
          return found.isEmpty();
        });
    return found.stream().findFirst();
  }
}
