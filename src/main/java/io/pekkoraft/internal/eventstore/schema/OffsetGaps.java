package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.ArrayList;

/**
 * The offsets between the last write of one writer and the first write of the next. The group has
 * never assigned them, unless in a history that a restore or a recovery has discarded. So a restore
 * only has to copy the keys.
 */
public final class OffsetGaps {
  private OffsetGaps() {}

  /** Precedes a writer's first write. If that write is lost, the next writer replaces the gap. */
  public static Mutations step(long after, long to) {
    return Mutations.builder()
        .put(Keys.offsetGap(after), new RecordOutput().number(to).toArray())
        .build();
  }

  static boolean contain(StoreView view, long offset) {
    var ends = new ArrayList<Long>();
    view.scan(
        Keys.offsetGap(offset - 1),
        Keys.after(Keys.offsetGap(0)),
        (key, value) -> {
          ends.add(new RecordInput(value).number());
          return false;
        });
    return !ends.isEmpty() && offset <= ends.get(0);
  }
}
