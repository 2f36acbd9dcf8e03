package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.DeletionMark;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedRequests.FindSharedRemoval;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Remembers the last swept event of each {@link EntityRemoval}, for each topic. A projection has a
 * gap if it has started before the removal, and is behind that event.
 *
 * <p>Unlike {@link DeletionMarks}, these marks are not merged within a slice. A merged mark could
 * pair the late event of an old removal with the offset of a new removal, and so report a gap that
 * no projection has. The marks are ordered by the offset of the removal, which is above those of
 * its events. So a new projection passes none of the earlier ones.
 *
 * <p>An older projection would have to read the mark of each removal since its offset, for each
 * page and each status. So a removal also raises a merged {@link DeletionMarks deletion mark} under
 * a {@linkplain #summaryOf summary topic}. If no summary is above the projection's offset, it has
 * processed the events of all removed entities.
 */
final class RemovalMarks {
  /** Bounds the marks and the events that {@link #findShared} reads. */
  private static final int MAX_READS = 4096;

  private RemovalMarks() {}

  /** The topic whose deletion marks have the last removed event of a topic in each slice. */
  static int summaryOf(int topic) {
    return ~topic;
  }

  static List<Integer> summariesOf(List<Integer> topics) {
    return topics.stream().map(RemovalMarks::summaryOf).toList();
  }

  /** A later batch of the same sweep overwrites the mark, because it has later events. */
  static void put(DeletionMark mark, Mutations.Builder changes) {
    changes.put(
        Keys.removalMark(mark.topic(), mark.removedAt(), mark.slice()),
        new RecordOutput().number(mark.offset()).toArray());
  }

  static DeletionMark decode(byte[] key, byte[] value) {
    var fields = ByteBuffer.wrap(key).position(1);
    return new DeletionMark(
        Keys.sliceOf(key), fields.getInt(), new RecordInput(value).number(), fields.getLong());
  }

  /**
   * Visits the marks of a topic whose removals follow an offset, while the visitor returns true.
   */
  static void scan(int topic, long after, ReadHandle handle, Predicate<DeletionMark> visitor) {
    if (after < Long.MAX_VALUE) {
      handle.scan(
          Keys.removalMark(topic, after, Slices.COUNT),
          Keys.removalMark(topic, Long.MAX_VALUE, Slices.COUNT),
          (key, value) -> visitor.test(decode(key, value)));
    }
  }

  /** Answers {@link FindSharedRemoval}. If that would need too many reads, the answer is true. */
  static boolean findShared(FindSharedRemoval request, ReadHandle handle) {
    var search = new SharedRemovalSearch(request, handle);
    handle.scan(Keys.REMOVALS, Keys.endOf(Keys.REMOVALS), search::addUnswept);
    for (var topic : DeletionMarks.topicsOf(request.tag())) {
      scan(topic, request.after(), handle, search::addSwept);
    }
    return search.reads > MAX_READS || search.topics.keySet().stream().anyMatch(search::isShared);
  }

  private static final class SharedRemovalSearch {
    final FindSharedRemoval request;
    final ReadHandle handle;

    /** The known topics of each removal in the requested range, by the offset of the removal. */
    final Map<Long, Set<Integer>> topics = new TreeMap<>();

    int reads;

    SharedRemovalSearch(FindSharedRemoval request, ReadHandle handle) {
      this.request = request;
      this.handle = handle;
    }

    boolean addUnswept(byte[] key, byte[] value) {
      var removal = EntityRemoval.decode(key, value);
      if (request.after() < removal.at() && removal.at() <= request.upTo()) {
        var id = Keys.idOfRemoval(key);
        var keys = new Keys(id);
        var marks = new DeletionMarks(id);
        handle.scan(
            keys.event(EntityHead.read(handle, id).sweptTo() + 1),
            keys.event(removal.tombstone()),
            (eventKey, event) -> {
              topicsOf(removal.at())
                  .addAll(marks.topicsOf(EventRules.Stored.decode(event).event()));
              return ++reads <= MAX_READS;
            });
      }
      return reads <= MAX_READS;
    }

    boolean addSwept(DeletionMark mark) {
      if (mark.removedAt() > request.upTo()) {
        return false;
      }
      topicsOf(mark.removedAt()).add(mark.topic());
      return ++reads <= MAX_READS;
    }

    private Set<Integer> topicsOf(long removedAt) {
      return topics.computeIfAbsent(removedAt, it -> new TreeSet<>());
    }

    boolean isShared(long removedAt) {
      return hasTag(removedAt, request.tag())
          && request.otherTags().stream().anyMatch(tag -> hasTag(removedAt, tag));
    }

    private boolean hasTag(long removedAt, Feed tag) {
      var slice = Offsets.sliceOf(removedAt);
      return DeletionMarks.topicsOf(tag).stream()
          .anyMatch(
              topic ->
                  topics.get(removedAt).contains(topic)
                      || handle.get(Keys.removalMark(topic, removedAt, slice)).isPresent());
    }
  }
}
