package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.eventstore.FeedPosition;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;

/**
 * Records which writer has assigned which offsets. Each writer begins a timeline with its first
 * offset, and names it after its clock. Like an index and its term in Raft (§5.3), an offset and
 * its timeline identify all that came before. Timelines are data, so a backup includes them.
 */
public final class Timelines {
  private Timelines() {}

  /**
   * @param now in milliseconds since 1970
   */
  public static Mutations begin(long firstOffset, long now) {
    var name = now & ((1 << FeedPosition.TIMELINE_BITS) - 1);
    return Mutations.builder()
        .put(Keys.timeline(firstOffset), new RecordOutput().number(name).toArray())
        .build();
  }

  /** Returns the position of each offset from {@code from} to {@code to}, inclusive. */
  static LongFunction<FeedPosition> read(StoreView view, long from, long to) {
    var names = new TreeMap<>(Map.of(0L, FeedPosition.START.timeline()));
    view.scan(
        Keys.timeline(to),
        Keys.after(Keys.timeline(0)),
        (key, value) -> {
          var firstOffset = ~Keys.numberOf(key);
          names.put(firstOffset, new RecordInput(value).integer());
          return firstOffset > from;
        });
    return offset -> new FeedPosition(offset, names.floorEntry(offset).getValue());
  }
}
