package io.pekkoraft.tool.migration.file;

import io.pekkoraft.internal.adminapi.AdminJson;
import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.internal.common.util.PersistenceIds;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.eventstore.DeletionMark;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.Feed.Kind;
import io.pekkoraft.internal.eventstore.ImportRequests.ImportSlice;
import io.pekkoraft.internal.eventstore.ImportRequests.OffsetRange;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.schema.Topic;
import io.pekkoraft.internal.export.Origin;
import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.DiskTables;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.ScanContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/**
 * What an import knows of the feeds that projections read: which ones were edited in the file,
 * which have lost events, and from which offsets none may resume.
 */
final class FeedEdits {
  private static final byte[] PRESENT = {};
  private static final int MARKS_PER_REQUEST = 500;
  private static final int GAPS_PER_REQUEST = 500;

  // These stand in a key in the place of a slice.
  private static final int LEFT_SLICE = -1;
  private static final int LEFT_TOPIC = -2;

  private final Consumer<String> report;

  /** By topic and slice. */
  private final DiskTables.Table edited;

  /** By slice, hash of the topic and offset, and under "any" by that hash alone. */
  private final DiskTables.Table deletionMarks;

  /** The marks that edited feeds need if the former type of their events has lost any. */
  private final DiskTables.Table inheritedMarks;

  private final DiskTables.Table refusedOffsets;

  /** The former slices of renamed ids that have deleted events, whose tags are unknown. */
  private final BitSet renamedWithDeletions = new BitSet();

  /**
   * @param report gets the name of each edited feed of a tag or a type, once
   */
  FeedEdits(ScanContext scan, Consumer<String> report) {
    this.report = report;
    this.edited = scan.table("edited-feeds");
    this.deletionMarks = scan.table("deletion-marks");
    this.inheritedMarks = scan.table("inherited-marks");
    this.refusedOffsets = scan.table("refused-offsets");
  }

  private void addDeletionMark(long slice, long topic) {
    addDeletionMark(slice, topic, DeletionMark.UNKNOWN_OFFSET);
  }

  void addDeletionMark(long slice, long topic, long offset) {
    CopyFailures.require(offset > 0, "The offset of a deletion mark must be positive.");
    CopyFailures.require(0 <= slice && slice < Slices.COUNT, "A slice must be between 0 and 1023.");
    deletionMarks.put(DiskTables.key("", slice, topic, offset), PRESENT);
    deletionMarks.put(DiskTables.key("any", topic), PRESENT);
  }

  void addRefusedOffset(long offset) {
    refusedOffsets.put(DiskTables.key("", Offsets.sliceOf(offset), offset), PRESENT);
  }

  void addDeletedEvents(Optional<Origin> origin, String id) {
    var now = new Origin(id, List.of());
    if (origin.isEmpty()) {
      addDeletionMark(Slices.sliceOf(id), Topic.ANY_TAG);
      topicsOf(Part.EVENTS, now).stream()
          .filter(FeedEdits::hasMarks)
          .forEach(topic -> addDeletionMark(Slices.sliceOf(id), topic.hash()));
    } else if (!origin.get().equals(now)) {
      renamedWithDeletions.set(Slices.sliceOf(origin.get().persistenceId()));
      compare(Part.EVENTS, origin, now, /* isRewritten= */ false);
    }
  }

  /**
   * New tags change only the feeds that gain or lose the line; other edits change all its feeds.
   */
  void compare(Part part, Optional<Origin> origin, Origin now, boolean isRewritten) {
    var before = origin.orElse(now);
    if (before.equals(now) && !isRewritten) {
      return;
    }
    var changesAll = isRewritten || !before.persistenceId().equals(now.persistenceId());
    var oldTopics = topicsOf(part, before);
    var newTopics = topicsOf(part, now);
    var slice = Slices.sliceOf(now.persistenceId());
    for (var topic : oldTopics) {
      if (changesAll || !newTopics.contains(topic)) {
        edit(topic, Slices.sliceOf(before.persistenceId()));
      }
      if (!newTopics.contains(topic)) {
        edit(topic, LEFT_TOPIC);
      } else if (slice != Slices.sliceOf(before.persistenceId())) {
        edit(topic, LEFT_SLICE);
      }
    }
    for (var topic : newTopics) {
      if (changesAll || !oldTopics.contains(topic)) {
        edit(topic, slice);
        if (hasMarks(topic)) {
          inheritedMarks.put(
              DiskTables.key("", slice, topic.hash(), oldTopics.get(0).hash()), PRESENT);
        }
      }
    }
  }

  /** That of the entity type is the first. */
  private static List<Topic> topicsOf(Part part, Origin line) {
    var id = line.persistenceId();
    var namespace = Namespace.of(id);
    var type = namespace.qualify(PersistenceIds.typeOf(Namespace.local(id)));
    var isState = part == Part.STATE;
    var topics = new ArrayList<Topic>();
    topics.add(new Topic(isState ? Kind.STATES_BY_TYPE : Kind.EVENTS_BY_TYPE, type));
    for (var tag : line.tags()) {
      topics.add(
          new Topic(isState ? Kind.STATES_BY_TAG : Kind.EVENTS_BY_TAG, namespace.qualify(tag)));
    }
    if (!isState) {
      topics.add(new Topic(Kind.ALL_EVENTS, namespace.prefix()));
      topics.add(new Topic(Kind.IDS, namespace.prefix()));
      topics.add(new Topic(Kind.EVENTS_BY_ID, id));
    }
    return topics;
  }

  private static boolean hasMarks(Topic topic) {
    return Set.of(Kind.EVENTS_BY_TYPE, Kind.EVENTS_BY_TAG, Kind.ALL_EVENTS).contains(topic.kind());
  }

  private void edit(Topic topic, int slice) {
    var kind = topic.kind();
    var whole = DiskTables.key(topic.name(), kind.ordinal());
    if (kind != Kind.IDS && kind != Kind.EVENTS_BY_ID && edited.get(whole).isEmpty()) {
      edited.put(whole, PRESENT);
      var name =
          topic.name().isEmpty() && kind != Kind.ALL_EVENTS ? "(ids without a type)" : topic.name();
      report.accept((AdminJson.word(kind).replace('-', ' ') + " " + name).strip());
    }
    edited.put(DiskTables.key(topic.name(), kind.ordinal(), slice), PRESENT);
  }

  /** In doubt, it is. */
  boolean isEdited(Feed feed) {
    var from = DiskTables.key(feed.name(), feed.kind().ordinal(), feed.minSlice());
    var to = DiskTables.key(feed.name(), feed.kind().ordinal(), feed.maxSlice() + 1);
    return edited.entries(from, to).findAny().isPresent()
        || feed.kind() == Kind.EVENTS_BY_TAG
            && renamedWithDeletions.stream()
                .anyMatch(
                    slice ->
                        isMarked(slice, Topic.of(feed).hash()) || isMarked(slice, Topic.ANY_TAG));
  }

  /** Whether lines may have moved to another tag, type or range of slices. */
  boolean hasLostLines(Feed feed) {
    var hasAllSlices = feed.equals(new Feed(feed.kind(), feed.name()));
    var from = DiskTables.key(feed.name(), feed.kind().ordinal(), LEFT_TOPIC);
    var to = DiskTables.key(feed.name(), feed.kind().ordinal(), hasAllSlices ? LEFT_SLICE : 0);
    return edited.entries(from, to).findAny().isPresent();
  }

  private boolean isMarked(int slice, int topic) {
    return deletionMarks
        .entries(DiskTables.key("", slice, topic), DiskTables.key("", slice, topic, Long.MAX_VALUE))
        .findAny()
        .isPresent();
  }

  void write(RaftStorage target, long lastOffset, List<List<OffsetRange>> gapsBySlice) {
    inheritedMarks
        .entries()
        .map(DiskTables.Entry::key)
        .filter(
            key ->
                deletionMarks.get(DiskTables.key("any", DiskTables.numberOf(key, 2))).isPresent())
        .forEach(key -> addDeletionMark(DiskTables.numberOf(key, 0), DiskTables.numberOf(key, 1)));
    var replies = new ArrayList<CompletionStage<Done>>();
    for (var slice = 0; slice < Slices.COUNT; slice++) {
      var gaps = gapsBySlice.get(slice);
      var gapSet = gaps.hashCode();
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
      replies.add(
          target.send(
              new ImportSlice(
                  slice,
                  lastOffset,
                  List.of(),
                  ofSlice(refusedOffsets, slice).toList(),
                  gapSet,
                  gaps)));
    }
    Stages.all(replies).join();
  }

  private List<DeletionMark> marksOf(int slice) {
    return deletionMarks
        .entries(DiskTables.key("", slice), DiskTables.key("", slice + 1))
        .map(DiskTables.Entry::key)
        .map(
            key ->
                new DeletionMark(
                    slice, (int) DiskTables.numberOf(key, 1), DiskTables.numberOf(key, 2)))
        .toList();
  }

  private static Stream<Long> ofSlice(DiskTables.Table table, int slice) {
    return table
        .entries(DiskTables.key("", slice), DiskTables.key("", slice + 1))
        .map(entry -> DiskTables.numberOf(entry.key(), 1));
  }
}
