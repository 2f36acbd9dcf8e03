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
 * Writes and reads <em>removal marks</em>, which let a projection detect that events of a removed
 * entity were dropped before it processed them (a <em>gap</em>).
 *
 * <p>A <em>removal</em> ({@link EntityRemoval}) deletes a whole entity, and a <em>sweep</em> drops
 * the keys of the entity's events, in the same write or later. Projections that start from scratch
 * after the removal ignore the entity. In this class, a projection <em>starts</em> when it first
 * begins to read a tag or an entity type, so a restart does not count.
 *
 * <p>A removal has one removal mark for each {@link FeedTopic} (what a query selects, such as a
 * tag) of its swept events. The mark identifies its topic by a hash. It holds two offsets, which
 * are positions in the order of all writes: the offset of the removal, and the offset of the
 * topic's last swept event. A projection has a gap if it started before the removal and has not
 * processed that event.
 *
 * <p>Events that are deleted without a removal normally get a <em>deletion mark</em> instead
 * ({@link DeletionMarks}). For each slice and topic, all entities share one deletion mark, which
 * holds the highest offset of their swept events. Removals cannot share a mark in that way. A
 * shared mark could take its event offset from an entity that was removed earlier, and its removal
 * offset from an entity that was removed later. A projection that started between the two removals
 * could then be told of a gap, although it ignores the first entity.
 *
 * <p>Removal marks are ordered by the offset of the removal, so a new projection does not have to
 * read the marks of earlier removals. An older projection would still have to read the mark of
 * every removal after its offset, for each page of events that it fetches. To avoid this, the sweep
 * also updates a deletion mark under a separate {@linkplain #summaryOf summary topic}. If no such
 * mark is above the projection's offset, the projection has processed all swept events of removed
 * entities, and the removal marks are not read.
 */
final class RemovalMarks {
  /**
   * {@link #findShared} gives up once it has scanned more than this total number of marks and
   * events.
   */
  private static final int MAX_READS = 4096;

  private RemovalMarks() {}

  /**
   * Returns the hash of the summary topic for a topic. In each slice, the deletion mark of the
   * summary topic records the highest offset among the topic's swept events that were deleted by a
   * removal.
   */
  static int summaryOf(int topic) {
    return ~topic;
  }

  static List<Integer> summariesOf(List<Integer> topics) {
    return topics.stream().map(RemovalMarks::summaryOf).toList();
  }

  /**
   * Adds the mutation that stores a removal mark. A sweep may drop the events in several steps. A
   * later step may overwrite the mark, which is correct because that step drops later events of the
   * entity.
   */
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
   * Visits the marks of a topic for the removals whose offsets are above {@code after}, in
   * ascending order, for as long as the visitor returns true.
   */
  static void scan(int topic, long after, ReadHandle handle, Predicate<DeletionMark> visitor) {
    if (after < Long.MAX_VALUE) {
      handle.scan(
          Keys.removalMark(topic, after, Slices.COUNT),
          Keys.removalMark(topic, Long.MAX_VALUE, Slices.COUNT),
          (key, value) -> visitor.test(decode(key, value)));
    }
  }

  /**
   * Answers a {@link FindSharedRemoval} request: returns true if the removal of an entity within
   * the requested range of offsets deleted events with the requested tag and also events with one
   * of the other tags.
   *
   * <p>A projection asks this if it starts to read the requested tag later than the other tags. The
   * range covers the time between these two starts. For each tag, the projection ignores the
   * entities that were removed before it started to read that tag. It could therefore receive the
   * events of such an entity under the other tags, but not under the requested tag, which is a gap.
   *
   * <p>So that no gap goes unnoticed, the result is also true in case of doubt, for example if the
   * search would need more than {@link #MAX_READS} reads.
   */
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

    /**
     * The topic hashes found so far for each removal in the requested range, by the offset of the
     * removal.
     */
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
          .anyMatch(topic ->
              topics.get(removedAt).contains(topic)
                  || handle.get(Keys.removalMark(topic, removedAt, slice)).isPresent());
    }
  }
}
