package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.List;

/**
 * Redistributes the keys of in-memory event groups over a different number of groups. It applies
 * the production rules of {@link Regrouping} directly to the data, without running writers.
 */
public final class OfflineRegrouping {

  private OfflineRegrouping() {}

  public static void copy(List<? extends ReadHandle> sources, List<InMemoryEventGroup> targets) {
    var regrouping =
        new Regrouping(new GroupLayout(sources.size()), new GroupLayout(targets.size()));
    for (var source : regrouping.from().numbers()) {
      var keys = Mutations.builder();
      sources.get(source).scan(new byte[0], new byte[] {-1}, (k, v) -> keys.put(k, v) != null);
      regrouping
          .divide(keys.build(), source)
          .forEach((group, part) -> targets.get(group).write(part));
    }
    for (var group : regrouping.to().numbers()) {
      targets.get(group).write(regrouping.finish(targets.get(group), group));
    }
  }
}
