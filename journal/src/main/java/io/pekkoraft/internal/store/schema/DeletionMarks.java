package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.schema.FeedTopic.ANY_TAG;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.DeletionMark;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.FeedRequests.FindDeletions;
import io.pekkoraft.internal.store.FeedRequests.NeededEvents;
import io.pekkoraft.internal.store.FeedRequests.SweptEvent;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Builds and reads <em>deletion marks</em>, which let a projection detect that events were dropped
 * before it processed them (a <em>gap</em>). An instance collects the marks for the events of one
 * persistence id, and the static methods access the stored marks.
 *
 * <p>A deletion hides events, and a <em>sweep</em> drops their keys, in the same write or later in
 * the background. For each slice and {@link FeedTopic}, such as a tag or an entity type, the sweep
 * records the highest offset among the swept events. An event's offset is its position in the order
 * of all writes. For example, if the mark for a slice and tag has offset 80, a projection that has
 * processed that tag in that slice only up to offset 50 has a gap. A mark identifies its topic by a
 * hash instead of by name, because a tag may identify a person.
 *
 * <p>Each mark is stored under two keys. Queries use {@link Keys#sweptEvent}, which is ordered by
 * topic and offset, so that they can seek directly to the marks above their own offset. The other
 * key, {@link Keys#deletionMark}, lets the next sweep in the slice find the mark and replace both
 * of its keys. If two ids of a slice are swept at the same time, neither sweep sees the other's new
 * mark, so both new {@code sweptEvent} keys remain. The extra key is harmless, because it still
 * describes an event that was swept.
 *
 * <p>A <em>removal</em> ({@link EntityRemoval}) is a special deletion of a whole entity, for
 * example by the command {@code delete-entity}. Projections that start from scratch after a removal
 * ignore the entity, so its swept events are a gap only for other projections. These events
 * therefore get {@link RemovalMarks} instead, which also record the offset of the removal. {@link
 * #hasGap} and {@link #find} check both kinds of marks.
 */
final class DeletionMarks {
  /**
   * The approximate number of bytes that one mark adds to the sweep's batch of writes, which must
   * fit into one Raft command.
   */
  private static final int BYTES_PER_MARK = 80;

  /**
   * The maximum number of tags of one event that get individual marks. More marks might not fit
   * into the batch, so an event with more tags gets a single mark for {@link FeedTopic#ANY_TAG}
   * instead.
   */
  private static final int MAX_TAGS = 256;

  private final String id;
  private final int slice;

  /** The highest offset collected so far for each topic, by the topic's hash. */
  private final Map<Integer, Long> offsets = new TreeMap<>();

  DeletionMarks(String persistenceId) {
    this.id = persistenceId;
    this.slice = Slices.sliceOf(persistenceId);
  }

  List<Integer> topicsOf(EventRecord event) {
    var topics = new ArrayList<Integer>();
    topics.add(new FeedTopic(Kind.EVENTS_BY_TYPE, FeedIndex.typeOf(id)).hash());
    topics.add(allEventsOf(id));
    if (event.tags().size() > MAX_TAGS) {
      topics.add(ANY_TAG);
    } else {
      event
          .tags()
          .forEach(
              tag -> topics.add(new FeedTopic(Kind.EVENTS_BY_TAG, FeedIndex.name(id, tag)).hash()));
    }
    return topics;
  }

  /**
   * Returns the approximate number of bytes by which the batch would grow if marks for these topics
   * were added.
   */
  int bytesFor(List<Integer> topics) {
    var bytes = 0;
    for (var topic : topics) {
      bytes += offsets.containsKey(topic) ? 0 : BYTES_PER_MARK;
    }
    return bytes;
  }

  void add(List<Integer> topics, long offset) {
    topics.forEach(topic -> offsets.merge(topic, offset, Math::max));
  }

  /**
   * Returns the collected marks, one for each topic.
   *
   * @param removedAt the offset of the removal ({@link EntityRemoval}) that deleted the events, or
   *     0 for an ordinary deletion
   */
  List<DeletionMark> marks(long removedAt) {
    return offsets.entrySet().stream()
        .map(it -> new DeletionMark(slice, it.getKey(), it.getValue(), removedAt))
        .toList();
  }

  /**
   * Returns the mutations that store each collected mark whose offset is higher than that of the
   * stored mark.
   */
  Mutations raise(ReadHandle handle) {
    var changes = Mutations.builder();
    for (var mark : marks(/* removedAt= */ 0)) {
      var stored = storedOffset(slice, mark.topic(), handle);
      if (stored < mark.offset()) {
        if (stored > 0) {
          changes.delete(Keys.sweptEvent(mark.topic(), stored, slice));
        }
        put(mark, changes);
      }
    }
    return changes.build();
  }

  static void put(DeletionMark mark, Mutations.Builder changes) {
    if (mark.removedAt() > 0) {
      RemovalMarks.put(mark, changes);
      return;
    }
    var offset = new RecordOutput().number(mark.offset()).toArray();
    changes.put(Keys.deletionMark(mark.slice(), mark.topic()), offset);
    changes.put(Keys.sweptEvent(mark.topic(), mark.offset(), mark.slice()), new byte[0]);
  }

  /** Returns the offset of the stored mark for a slice and topic, or 0 if there is no such mark. */
  static long storedOffset(int slice, int topic, ReadHandle handle) {
    return handle.get(Keys.deletionMark(slice, topic)).map(DeletionMarks::offsetIn).orElse(0L);
  }

  private static long offsetIn(byte[] value) {
    return value.length == 0 ? DeletionMark.UNKNOWN_OFFSET : new RecordInput(value).number();
  }

  /** Decodes a mark that is stored under a key created by {@link Keys#deletionMark}. */
  static DeletionMark ofSlice(byte[] key, byte[] value) {
    var topic = ByteBuffer.wrap(key).getInt(key.length - Integer.BYTES);
    return new DeletionMark(Keys.sliceOf(key), topic, offsetIn(value));
  }

  /** Decodes a mark from a key created by {@link Keys#sweptEvent}. */
  static DeletionMark ofTopic(byte[] key) {
    var fields = ByteBuffer.wrap(key).position(1);
    return new DeletionMark(Keys.sliceOf(key), fields.getInt(), fields.getLong());
  }

  /**
   * Returns true if any of the events that a projection still needs has been swept. If the marks
   * cannot rule this out, for example because two topics have the same hash, the result is also
   * true.
   */
  static boolean hasGap(NeededEvents needed, ReadHandle handle) {
    var found = new ArrayList<SweptEvent>();
    for (var topic : topicsOf(needed.feed())) {
      if (hasMarkAbove(needed.lowestGap(), topic, needed.feed(), handle)) {
        return true;
      }
      scanRemoved(needed, topic, handle, event -> !found.add(event));
    }
    return !found.isEmpty();
  }

  private static boolean hasMarkAbove(long offset, int topic, Feed feed, ReadHandle handle) {
    var found = new ArrayList<byte[]>();
    handle.scan(
        Keys.sweptEvent(topic, offset, Slices.COUNT),
        Keys.sweptEvent(topic, Long.MAX_VALUE, Slices.COUNT),
        (key, value) -> !(feed.contains(Keys.sliceOf(key)) && found.add(key)));
    return !found.isEmpty();
  }

  /**
   * Visits one event for each removal ({@link EntityRemoval}): the entity's last swept event with
   * the given topic. Events that the projection does not need are omitted. The scan stops when the
   * visitor returns false.
   */
  private static void scanRemoved(
      NeededEvents needed, int topic, ReadHandle handle, Predicate<SweptEvent> visitor) {
    if (hasMarkAbove(needed.after(), RemovalMarks.summaryOf(topic), needed.feed(), handle)) {
      RemovalMarks.scan(
          topic,
          needed.lowestRemoval(),
          handle,
          mark -> {
            var event = SweptEvent.of(needed.feed(), mark);
            return !needed.includes(event) || visitor.test(event);
          });
    }
  }

  static List<SweptEvent> find(FindDeletions request, ReadHandle handle) {
    var found = new ArrayList<SweptEvent>();
    for (var needed : request.needed()) {
      var feed = needed.feed();
      for (var topic : topicsOf(feed)) {
        handle.scanBackward(
            Keys.sweptEvent(topic, needed.lowestGap(), Slices.COUNT),
            Keys.sweptEvent(topic, Long.MAX_VALUE, Slices.COUNT),
            (key, value) ->
                !(feed.contains(Keys.sliceOf(key))
                    && found.add(SweptEvent.of(feed, ofTopic(key)))));
        lastRemoved(needed, topic, handle).ifPresent(found::add);
      }
    }
    return found;
  }

  private static Optional<SweptEvent> lastRemoved(
      NeededEvents needed, int topic, ReadHandle handle) {
    var last = new ArrayDeque<SweptEvent>();
    scanRemoved(
        needed,
        topic,
        handle,
        event -> {
          if (last.isEmpty() || last.peek().offset() < event.offset()) {
            last.clear();
            last.add(event);
          }
          return true;
        });
    return Optional.ofNullable(last.peek());
  }

  static List<Integer> topicsOf(Feed feed) {
    return switch (feed.kind()) {
      case EVENTS_BY_TAG -> List.of(FeedTopic.of(feed).hash(), ANY_TAG);
      case EVENTS_BY_TYPE -> List.of(FeedTopic.of(feed).hash());
      case ALL_EVENTS, IDS, EVENTS_BY_ID -> List.of(allEventsOf(feed.name()));
      // Durable states have no history in which a gap could occur.
      case STATES_BY_TYPE, STATES_BY_TAG -> List.of();
    };
  }

  private static int allEventsOf(String qualifiedName) {
    return new FeedTopic(Kind.ALL_EVENTS, FeedIndex.name(qualifiedName, "")).hash();
  }
}
