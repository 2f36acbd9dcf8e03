package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The deletions of one persistence id whose events still have keys, the oldest first. Each has its
 * own time. With only one, an entity that deletes regularly would never get rid of its first, and a
 * projection that is always a little behind would lose events when that expires.
 */
public record HeldEvents(List<Step> steps) {
  static final HeldEvents NONE = new HeldEvents(List.of());
  static final int MAX_STEPS = 16;

  /** The events up to a sequence number were deleted by the write with an offset. */
  record Step(long toSequenceNr, long deletion) {}

  /**
   * An id that has deleted events with keys.
   *
   * @param deletion the offset of the oldest of these deletions
   * @param isKept whether a sweep would remove none of them
   * @param holders the projections that have yet to process the first of them
   */
  public record Found(
      String id, long deletion, long events, boolean isKept, List<String> holders) {}

  static HeldEvents read(Keys keys, ReadHandle handle) {
    return handle.get(keys.holdMark()).map(HeldEvents::decode).orElse(NONE);
  }

  private static HeldEvents decode(byte[] value) {
    return new HeldEvents(new RecordInput(value).list(in -> new Step(in.number(), in.number())));
  }

  byte[] encode() {
    return new RecordOutput()
        .list(steps, (out, step) -> out.number(step.toSequenceNr()).number(step.deletion()))
        .toArray();
  }

  /** The offset of the write that has deleted an event; {@code otherwise} if none of these has. */
  long deletionOf(long sequenceNr, long otherwise) {
    for (var step : steps) {
      if (sequenceNr <= step.toSequenceNr()) {
        return step.deletion();
      }
    }
    return otherwise;
  }

  HeldEvents after(long sweptTo) {
    return new HeldEvents(steps.stream().filter(step -> step.toSequenceNr() > sweptTo).toList());
  }

  /**
   * If there are too many, two neighbors become one with the earlier time. So events may expire a
   * little early, but never late.
   */
  HeldEvents with(Step next) {
    var all = new ArrayList<>(steps);
    all.add(next);
    if (all.size() > MAX_STEPS) {
      int merged =
          IntStream.range(1, all.size() - 1)
              .boxed()
              .min(Comparator.comparing(i -> all.get(i + 1).deletion() - all.get(i - 1).deletion()))
              .orElseThrow();
      var to = all.remove(merged).toSequenceNr();
      all.set(merged - 1, new Step(to, all.get(merged - 1).deletion()));
    }
    return new HeldEvents(all);
  }

  /** Tells the feeds that have an event. */
  static Predicate<Feed> feedsOf(String id, EventRecord event) {
    return feed ->
        feed.contains(Slices.sliceOf(id))
            && switch (feed.kind()) {
              case EVENTS_BY_TYPE -> feed.name().equals(FeedIndex.typeOf(id));
              case EVENTS_BY_TAG ->
                  event.tags().stream()
                      .anyMatch(tag -> feed.name().equals(FeedIndex.name(id, tag)));
              case ALL_EVENTS -> Namespace.of(feed.name()).contains(id);
              default -> false;
            };
  }

  /**
   * The next ids that have deleted events with keys. It reads one event of each.
   *
   * @param after the last id of the previous page; empty for the first page
   */
  public static List<Found> find(ReadHandle handle, String after, int limit, DeletionHolds holds) {
    var found = new ArrayList<Found>();
    handle.scan(
        after.isEmpty() ? Keys.HOLD_MARKS : Keys.after(new Keys(after).holdMark()),
        Keys.endOf(Keys.HOLD_MARKS),
        (key, value) -> {
          found.add(decode(value).judge(Keys.idOf(key), handle, holds));
          return found.size() < limit;
        });
    return found;
  }

  private Found judge(String id, ReadHandle handle, DeletionHolds holds) {
    var keys = new Keys(id);
    var head = EntityHead.read(handle, id);
    var deletion = steps.get(0).deletion();
    var first = new ArrayList<EventRules.Stored>();
    handle.scan(
        keys.event(head.sweptTo() + 1),
        Keys.after(keys.event(head.deletedTo())),
        (key, value) -> !first.add(EventRules.Stored.decode(value)));
    if (first.isEmpty()) {
      return new Found(id, deletion, 0, false, List.of());
    }
    var offset = first.get(0).offset();
    var feeds = feedsOf(id, first.get(0).event());
    var tombstones = head.erasedAt() > head.sweptTo() ? 1 : 0;
    return new Found(
        id,
        deletion,
        head.deletedTo() - first.get(0).event().sequenceNr() + 1 - tombstones,
        holds.keeps(deletion, offset, feeds),
        holds.holdersOf(offset, feeds));
  }
}
