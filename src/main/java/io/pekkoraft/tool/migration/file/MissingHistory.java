package io.pekkoraft.tool.migration.file;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PersistenceIds;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.recovery.export.LineOrigin;
import io.pekkoraft.internal.store.DeletionMark;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.ImportRequests.ImportSlice;
import io.pekkoraft.internal.store.ImportRequests.OffsetRange;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.schema.FeedTopic;
import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.DiskTables;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.ScanContext;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/**
 * Tells the new store what the exported history lacks, so that it protects projections as the old
 * store did. With the remaining events alone, a projection would pass over deleted events, or
 * resume from an offset of discarded writes, and nothing would report it. There are three kinds of
 * records, each for one slice:
 *
 * <ul>
 *   <li>A {@link DeletionMark} says up to which offset a topic has lost events. If the tag {@code
 *       carts} has one at offset 500, a projection of that tag at offset 300 is incomplete.
 *   <li>A <em>refused offset</em> belongs to writes that a restore has discarded.
 *   <li>A <em>gap</em> is a range of offsets that no write has had, so no query may resume there.
 * </ul>
 *
 * <p>An export lists all three. This class adds marks where the file can't have them: for an entity
 * from another journal, and for the feeds into which an edit has moved events.
 */
final class MissingHistory {
  private static final byte[] PRESENT = {};
  private static final int MARKS_PER_REQUEST = 500;
  private static final int GAPS_PER_REQUEST = 500;

  /** The text of the keys that say that a topic has a mark in some slice. */
  private static final String ANY_SLICE = "any";

  /**
   * A set of (slice, hash of the topic, offset, offset of the removal), and of ({@link #ANY_SLICE},
   * hash of the topic).
   */
  private final DiskTables.Table deletionMarks;

  /** A set of (slice, hash of the topic, hash of the former type): see {@link #inheritMarks}. */
  private final DiskTables.Table inheritedMarks;

  /** A set of (slice, offset). */
  private final DiskTables.Table refusedOffsets;

  MissingHistory(ScanContext scan) {
    this.deletionMarks = scan.table("deletion-marks");
    this.inheritedMarks = scan.table("inherited-marks");
    this.refusedOffsets = scan.table("refused-offsets");
  }

  /**
   * @param removedAt see {@link DeletionMark#removedAt}
   */
  void addDeletionMark(long slice, long topic, long offset, long removedAt) {
    CopyFailures.require(offset > 0, "The offset of a deletion mark must be positive.");
    CopyFailures.require(
        removedAt == 0 || removedAt > offset,
        "The `removedAt` of a mark must follow its `offset`.");
    CopyFailures.require(0 <= slice && slice < Slices.COUNT, "A slice must be between 0 and 1023.");
    deletionMarks.put(DiskTables.key("", slice, topic, offset, removedAt), PRESENT);
    // After an edit, all projections start anew, so a removal is no gap that a topic could inherit.
    if (removedAt == 0) {
      deletionMarks.put(DiskTables.key(ANY_SLICE, topic), PRESENT);
    }
  }

  private void addMarkWithoutOffset(long slice, long topic) {
    addDeletionMark(slice, topic, DeletionMark.UNKNOWN_OFFSET, /* removedAt= */ 0);
  }

  void addRefusedOffset(long offset) {
    refusedOffsets.put(DiskTables.key("", Offsets.sliceOf(offset), offset), PRESENT);
  }

  /** Marks the events that another journal has deleted. Their tags and offsets are unknown. */
  void addDeletedEventsOf(String id) {
    var slice = Slices.sliceOf(id);
    addMarkWithoutOffset(slice, FeedTopic.ANY_TAG);
    topicsOf(new LineOrigin(id, List.of()))
        .forEach(topic -> addMarkWithoutOffset(slice, topic.hash()));
  }

  /**
   * Notes the topics into which an edit has put an event. Deleted events are not in the file, but
   * the same edit might have put them there too. So such a topic gets a mark if the former entity
   * type of the event has any. That is known only when the whole file has been read.
   */
  void inheritMarks(LineOrigin exported, LineOrigin now) {
    if (exported.equals(now)) {
      return;
    }
    var former = topicsOf(exported);
    var isRenamed = !exported.persistenceId().equals(now.persistenceId());
    var slice = Slices.sliceOf(now.persistenceId());
    for (var topic : topicsOf(now)) {
      if (isRenamed || !former.contains(topic)) {
        inheritedMarks.put(DiskTables.key("", slice, topic.hash(), former.get(0).hash()), PRESENT);
      }
    }
  }

  /** The topics of an event that have deletion marks, beginning with that of its entity type. */
  private static List<FeedTopic> topicsOf(LineOrigin event) {
    var id = event.persistenceId();
    var namespace = Namespace.of(id);
    var topics = new ArrayList<FeedTopic>();
    topics.add(
        new FeedTopic(
            Kind.EVENTS_BY_TYPE, namespace.qualify(PersistenceIds.typeOf(Namespace.local(id)))));
    topics.add(new FeedTopic(Kind.ALL_EVENTS, namespace.prefix()));
    event
        .tags()
        .forEach(tag -> topics.add(new FeedTopic(Kind.EVENTS_BY_TAG, namespace.qualify(tag))));
    return topics;
  }

  /**
   * Stores the records of all slices. It must precede the entities: see {@link ImportSlice}.
   *
   * @param lastOffset at which the imported history ends
   */
  void write(RaftStorage target, long lastOffset, List<List<OffsetRange>> gapsBySlice) {
    addInheritedMarks();
    var replies = new ArrayList<CompletionStage<Done>>();
    for (var slice = 0; slice < Slices.COUNT; slice++) {
      replies.add(writeSlice(target, slice, lastOffset, gapsBySlice.get(slice)));
    }
    CompletionStages.all(replies).join();
  }

  private void addInheritedMarks() {
    inheritedMarks
        .entries()
        .map(DiskTables.Entry::key)
        .forEach(
            key -> {
              var slice = DiskTables.numberOf(key, 0);
              var topic = DiskTables.numberOf(key, 1);
              var formerType = DiskTables.numberOf(key, 2);
              if (deletionMarks.get(DiskTables.key(ANY_SLICE, formerType)).isPresent()) {
                addMarkWithoutOffset(slice, topic);
              }
            });
  }

  /**
   * Most slices need only the last request. It is not awaited, so that the slices share commits.
   */
  private CompletionStage<Done> writeSlice(
      RaftStorage target, int slice, long lastOffset, List<OffsetRange> allGaps) {
    var gapSet = allGaps.hashCode();
    var gaps = allGaps;
    while (gaps.size() > GAPS_PER_REQUEST) {
      var some = gaps.subList(0, GAPS_PER_REQUEST);
      target.ask(new ImportSlice(slice, lastOffset, List.of(), List.of(), gapSet, some));
      gaps = gaps.subList(GAPS_PER_REQUEST, gaps.size());
    }
    var marks = marksOf(slice);
    for (var from = 0; from < marks.size(); from += MARKS_PER_REQUEST) {
      var some = marks.subList(from, Math.min(marks.size(), from + MARKS_PER_REQUEST));
      target.ask(new ImportSlice(slice, lastOffset, some, List.of(), gapSet, List.of()));
    }
    var refused = keysOf(refusedOffsets, slice).map(key -> DiskTables.numberOf(key, 1)).toList();
    return target.send(new ImportSlice(slice, lastOffset, List.of(), refused, gapSet, gaps));
  }

  private List<DeletionMark> marksOf(int slice) {
    return keysOf(deletionMarks, slice)
        .map(
            key ->
                new DeletionMark(
                    slice,
                    (int) DiskTables.numberOf(key, 1),
                    DiskTables.numberOf(key, 2),
                    DiskTables.numberOf(key, 3)))
        .toList();
  }

  private static Stream<byte[]> keysOf(DiskTables.Table table, int slice) {
    return table
        .entries(DiskTables.key("", slice), DiskTables.key("", slice + 1))
        .map(DiskTables.Entry::key);
  }
}
