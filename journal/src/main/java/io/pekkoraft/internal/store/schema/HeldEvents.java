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
 * The deletions of one persistence id whose events are still in the event store's key-value
 * database, the oldest first. A deletion hides the events immediately, but their keys and values
 * may stay in the database until a background <em>sweep</em> removes them. The sweep stops at the
 * first event that a projection may still need. The remaining events are called <em>held</em> or
 * <em>retained</em>. They are normally retained only until their deletion reaches a certain age and
 * <em>expires</em>. The events of an expired deletion are swept in any case (see {@link
 * DeletionHolds}).
 *
 * <p>Each deletion is normally recorded with its own offset (its position in the order of all
 * writes). An offset contains a time, from which the age of the deletion is computed. A single
 * offset for the id would not work for an entity that deletes events regularly while a projection
 * is always slightly behind. The id would always have some retained events, so it would keep the
 * offset of its first deletion. When that deletion expired, the projection would lose events that
 * had only just been deleted.
 */
public record HeldEvents(List<Step> steps) {
  static final HeldEvents NONE = new HeldEvents(List.of());
  static final int MAX_STEPS = 16;

  /**
   * One deletion of events.
   *
   * @param toSequenceNr the highest sequence number that was deleted
   * @param deletion the offset of the write that deleted the events
   */
  record Step(long toSequenceNr, long deletion) {}

  /**
   * Describes a persistence id that has deleted events whose keys have not been removed yet.
   *
   * @param deletion the offset of the oldest deletion of these events
   * @param events the number of these events, estimated from their sequence numbers
   * @param isKept true if the first of these events must be retained. A sweep would then remove
   *     none of them. The value is false once the deletion has expired, even if there are {@code
   *     holders}
   * @param holders the names of the projections that have not yet processed the first of these
   *     events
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

  /**
   * Returns the offset of the recorded deletion that covers the event with this sequence number, or
   * {@code otherwise} if there is no such deletion.
   */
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
   * Returns these deletions with {@code next} appended. If that would exceed {@link #MAX_STEPS},
   * two adjacent deletions are merged into one that has the earlier offset. Retained events may
   * therefore expire a little early, but never late.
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

  /**
   * Returns a predicate that is true for the feeds that contain the given event. A feed is the
   * sequence of entries that one query reads, here the events with a tag, the events of an entity
   * type, or all events.
   */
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
   * Returns the next page of at most {@code limit} ids that have deleted events whose keys have not
   * been removed yet. At most one event is read for each id.
   *
   * @param after the last id of the previous page, or an empty string for the first page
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
