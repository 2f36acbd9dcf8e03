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
 * Collects the records that describe what is missing from the history in an export file, and writes
 * them to the new event store, so that the new store protects projections as the old store did. If
 * only the remaining events were imported, a projection could skip deleted events, or resume from
 * an offset of discarded writes, and nothing would report it.
 *
 * <p>There are three kinds of records, each of which applies to one slice (one of Pekko's 1024
 * partitions of the persistence ids):
 *
 * <ul>
 *   <li>A {@link DeletionMark} records up to which offset events of a <em>topic</em> have been
 *       deleted. A topic is a set of events that a query can read, such as the events with one tag
 *       or of one entity type. For example, if the tag {@code carts} has a mark at offset 500, a
 *       projection of that tag at offset 300 has missed events.
 *   <li>A <em>refused offset</em> is an offset from which the old store has refused to resume a
 *       query, for example because a restore from a backup has discarded its write. The new store
 *       refuses it too.
 *   <li>A <em>gap</em> is a range of offsets whose writes, if there were any, have been discarded,
 *       so no query may resume within it.
 * </ul>
 *
 * The export file lists all three kinds. This class adds the deletion marks that the file cannot
 * contain: for an entity that comes from another journal, and for the topics into which a user has
 * moved events by editing the file.
 */
final class MissingHistory {
  private static final byte[] PRESENT = {};
  private static final int MARKS_PER_REQUEST = 500;
  private static final int GAPS_PER_REQUEST = 500;

  /**
   * The text component of the keys in {@link #deletionMarks} that record that a topic has a
   * deletion mark in at least one slice. {@link #addInheritedMarks} looks these keys up.
   */
  private static final String ANY_SLICE = "any";

  /**
   * The deletion marks, stored as a set of keys. The key of a mark is (slice, topic hash, offset,
   * {@code removedAt}). In addition, the key ({@link #ANY_SLICE}, topic hash) is present if the
   * topic has a mark with {@code removedAt} 0 in any slice.
   */
  private final DiskTables.Table deletionMarks;

  /**
   * The topics into which an edit has moved events, stored as a set of keys (slice, topic hash,
   * hash of the topic of the event's former entity type). See {@link #inheritMarks}.
   */
  private final DiskTables.Table inheritedMarks;

  /** Individual offsets from which no query may resume, stored as a set of keys (slice, offset). */
  private final DiskTables.Table refusedOffsets;

  MissingHistory(ScanContext scan) {
    this.deletionMarks = scan.table("deletion-marks");
    this.inheritedMarks = scan.table("inherited-marks");
    this.refusedOffsets = scan.table("refused-offsets");
  }

  /**
   * Validates and records a deletion mark.
   *
   * @param topic the hash of the topic that may have lost events, or a special value such as {@link
   *     FeedTopic#ANY_TAG}
   * @param offset the highest offset among the deleted events, or {@link
   *     DeletionMark#UNKNOWN_OFFSET}
   * @param removedAt the offset at which the whole entity of these events was <em>removed</em>, for
   *     example with {@code ctl delete-entity}, or 0 for an ordinary deletion mark. Unlike other
   *     deletions, a removal tells the projections that later start from scratch to ignore the
   *     entity (see {@link DeletionMark#removedAt})
   */
  void addDeletionMark(long slice, long topic, long offset, long removedAt) {
    CopyFailures.require(offset > 0, "The offset of a deletion marker must be positive.");
    CopyFailures.require(
        removedAt == 0 || removedAt > offset,
        "The `removedAt` of a deletion marker must be greater than its `offset`.");
    CopyFailures.require(0 <= slice && slice < Slices.COUNT, "A slice must be between 0 and 1023.");
    deletionMarks.put(DiskTables.key("", slice, topic, offset, removedAt), PRESENT);
    // If the topic is an entity type, the ANY_SLICE key passes this mark on to the topics into
    // which an edit has moved events of that type (see inheritMarks). The mark of a removed entity
    // is not passed on. All projections must be rebuilt after an edited file is imported, and a
    // rebuild that starts from scratch (see SourceStarts.isFromScratch) ignores the entities that
    // were removed before it.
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

  /**
   * Adds deletion marks for an entity whose events were deleted in another journal. The marks apply
   * to the entity's type, to all events of its {@link Namespace} (the data of one plugin
   * configuration), and to every tag, because the tags of the deleted events are unknown. Their
   * offsets are unknown too, so the marks use {@link DeletionMark#UNKNOWN_OFFSET}.
   */
  void addDeletedEventsOf(String id) {
    var slice = Slices.sliceOf(id);
    addMarkWithoutOffset(slice, FeedTopic.ANY_TAG);
    topicsOf(new LineOrigin(id, List.of()))
        .forEach(topic -> addMarkWithoutOffset(slice, topic.hash()));
  }

  /**
   * Records the topics into which an edit has moved an event by renaming its entity or changing its
   * tags. Deleted events are not in the file, but the same edit might have moved them into these
   * topics too. Such a topic therefore receives a deletion mark if the former entity type has an
   * ordinary deletion mark (a mark with {@code removedAt} 0) in any slice. The marks are added
   * later, in {@link #write}, because that condition is known only after the whole file has been
   * read.
   *
   * @param exported the id and the tags with which the line of an event or of an entity was
   *     exported
   * @param now the id and the tags that this line has in the file
   */
  void inheritMarks(LineOrigin exported, LineOrigin now) {
    if (exported.hasIdAndTagsOf(now)) {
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

  /**
   * Returns the topics that contain the event and can have deletion marks: first the topic of its
   * entity type, then the topic of all events in its namespace, and then one topic for each tag.
   */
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
   * Stores the records of all slices in the target. This method must be called before the events
   * and durable states are imported with their original offsets. The target rejects an imported
   * offset that is ahead of its own offsets, and the {@link ImportSlice} requests of this method
   * move its own offsets past {@code lastOffset}.
   *
   * @param lastOffset the last offset of the imported history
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
        .forEach(key -> {
          var slice = DiskTables.numberOf(key, 0);
          var topic = DiskTables.numberOf(key, 1);
          var formerType = DiskTables.numberOf(key, 2);
          if (deletionMarks.get(DiskTables.key(ANY_SLICE, formerType)).isPresent()) {
            addMarkWithoutOffset(slice, topic);
          }
        });
  }

  /**
   * Writes the records of one slice, in as many requests as necessary. Deletion marks and long
   * lists of gaps are sent first, in separate requests. A slice that has neither needs only the
   * last request. The method does not wait for the response to that request, so that the requests
   * of different slices can share Raft commits.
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
        .map(key ->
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
