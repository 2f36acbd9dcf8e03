package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.RegroupingKeys;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.List;

/** Regroups data in memory by the production rules, without writers. */
public final class OfflineRegrouping {

  private OfflineRegrouping() {}

  public static void copy(List<? extends StoreView> sources, List<InMemoryEventGroup> targets) {
    var from = new GroupLayout(0, sources.size());
    var to = new GroupLayout(from.count(), targets.size());
    var floor = 0L;
    for (var source : from.numbers()) {
      var keys = Mutations.builder();
      sources.get(source).scan(new byte[0], new byte[] {-1}, (k, v) -> keys.put(k, v) != null);
      Regrouping.divide(keys.build(), from, source, to)
          .forEach((target, part) -> targets.get(to.indexOf(target)).write(part));
      floor = Math.max(floor, WriterHandover.lastOffset(sources.get(source)));
    }
    for (var number : to.numbers()) {
      var target = targets.get(to.indexOf(number));
      Opening.read(target).steps(from, to, number, floor).forEach(target::write);
      var setAside = Mutations.builder();
      target.scan(
          RegroupingKeys.SET_ASIDE,
          Keys.endOf(RegroupingKeys.SET_ASIDE),
          (key, value) -> setAside.delete(key) != null);
      target.write(setAside.build());
    }
  }
}
