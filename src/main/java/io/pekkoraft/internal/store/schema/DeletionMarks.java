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
 * Remembers up to which offset a feed has lost events, because a projection that is behind that
 * offset has a <em>gap</em>. A mark has only a slice and the hash of a {@link FeedTopic}, since a
 * tag may name a person.
 *
 * <p>Each mark has two keys. Readers use the one that is ordered by offset, so that one seek checks
 * a page. The other one lets the next sweep of the slice replace it. Two ids of a slice may be
 * swept at the same time; then a key of the first kind is left over, and is still true.
 *
 * <p>The events of a {@link EntityRemoval} leave {@link RemovalMarks} instead. The reads of this
 * class cover both kinds.
 */
final class DeletionMarks {
  /** About what a mark adds to a batch. */
  private static final int BYTES_PER_MARK = 80;

  /** The tags of an event with more would not fit its batch, and count as any tag. */
  private static final int MAX_TAGS = 256;

  private final String id;
  private final int slice;

  /** The highest offset for each topic. */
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

  /** How much these topics would add to the batch. */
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
   * @param removedAt see {@link DeletionMark#removedAt}
   */
  List<DeletionMark> marks(long removedAt) {
    return offsets.entrySet().stream()
        .map(it -> new DeletionMark(slice, it.getKey(), it.getValue(), removedAt))
        .toList();
  }

  /** The changes that raise the stored marks. */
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

  /** 0 if there is no mark. */
  static long storedOffset(int slice, int topic, ReadHandle handle) {
    return handle.get(Keys.deletionMark(slice, topic)).map(DeletionMarks::offsetIn).orElse(0L);
  }

  private static long offsetIn(byte[] value) {
    return value.length == 0 ? DeletionMark.UNKNOWN_OFFSET : new RecordInput(value).number();
  }

  /** For a key of {@link Keys#deletionMark}. */
  static DeletionMark ofSlice(byte[] key, byte[] value) {
    var topic = ByteBuffer.wrap(key).getInt(key.length - Integer.BYTES);
    return new DeletionMark(Keys.sliceOf(key), topic, offsetIn(value));
  }

  /** For a key of {@link Keys#sweptEvent}. */
  static DeletionMark ofTopic(byte[] key) {
    var fields = ByteBuffer.wrap(key).position(1);
    return new DeletionMark(Keys.sliceOf(key), fields.getInt(), fields.getLong());
  }

  /** Whether any of these events was swept. In doubt, it was. */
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

  /** Visits the needed events that removals have swept, while the visitor returns true. */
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
      case STATES_BY_TYPE, STATES_BY_TAG -> List.of(); // These never have a history.
    };
  }

  private static int allEventsOf(String qualifiedName) {
    return new FeedTopic(Kind.ALL_EVENTS, FeedIndex.name(qualifiedName, "")).hash();
  }
}
