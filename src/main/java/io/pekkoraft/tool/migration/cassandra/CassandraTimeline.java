package io.pekkoraft.tool.migration.cassandra;

import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.tool.migration.DiskTables;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.SourceFindings;
import io.pekkoraft.tool.migration.SourceRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Sorts the events of all entities by time, assigns their offsets, and translates the offsets of
 * projections. An event is never sorted before its own time, so all events that a projection has
 * yet to get lie behind its new offset.
 *
 * <p>Cassandra's offsets are time-based UUIDs, and the event store needs numbers in one order. Each
 * projection is sorted among the events at its stored time, and gets the new offset of the event
 * before it. With events at the times 3, 5 and 9, a projection at time 7 gets that of the second.
 */
final class CassandraTimeline {
  private static final String UNPROJECTED =
      "These projections may not have reached events that only the tag view has, and that the copy"
          + " leaves out. Let them catch up, or pass --drop-unprojected.";

  /** What the events of one tag, or of all tags, mean for a projection. */
  private static final class Feed {
    boolean exists;
    TimeUuid lastDropped = new TimeUuid(0, 0);
    long beforeFirstMissing = Long.MAX_VALUE;
  }

  private final SourceFindings findings;
  private final DiskTables.Table sorted;
  private final Map<String, TimeUuid> projections;
  private final Map<String, Long> translated = new TreeMap<>();

  /** Offset tables name no tags. By convention the key is the tag; otherwise any tag may count. */
  private final Map<String, Feed> feedOfKey = new HashMap<>();

  private final Feed allTags = new Feed();
  private long added;
  private long offset;

  /**
   * @param sorted an empty table
   * @param projections the stored offsets by NAME/KEY
   */
  CassandraTimeline(
      DiskTables.Table sorted, SourceFindings findings, Map<String, TimeUuid> projections) {
    this.findings = findings;
    this.sorted = sorted;
    this.projections = projections;
    projections.keySet().forEach(name -> feedOfKey.put(keyOf(name), new Feed()));
  }

  /** Items of the same time keep the order of the calls. */
  void add(TimeUuid time, String id, EntityItem item, Set<String> tagsNotInView) {
    var value = new RecordOutput().text(id).list(tagsNotInView, RecordOutput::text);
    item.write(value);
    put(time, value);
    if (item instanceof EntityItem.Event event) {
      event.value().tags().forEach(tag -> update(tag, feed -> feed.exists = true));
    }
  }

  /** Notes an event that queries had, and that the copy lacks. */
  void drop(TimeUuid time, Set<String> tags) {
    for (var tag : tags) {
      update(
          tag,
          feed -> {
            feed.exists = true;
            feed.lastDropped = time.isAfter(feed.lastDropped) ? time : feed.lastDropped;
          });
    }
  }

  /** Passes on all items with their offsets, and returns a line for each projection. */
  List<String> end(boolean dropsUnprojected, Consumer<SourceRow> rows) {
    // A projection is an entry with only a name, behind the event that it has processed last.
    projections.forEach((name, time) -> put(time, new RecordOutput().text(name)));
    sorted.entries().forEach(entry -> assignOffset(entry, rows));
    var lines = new ArrayList<String>();
    translated.forEach(
        (name, reached) -> {
          var feed = feedOfKey.get(keyOf(name)).exists ? feedOfKey.get(keyOf(name)) : allTags;
          if (feed.lastDropped.isAfter(projections.get(name))) {
            findings.ambiguity(dropsUnprojected, UNPROJECTED, name);
          }
          lines.add(name + " continues after offset " + Math.min(reached, feed.beforeFirstMissing));
          if (feed.beforeFirstMissing < reached) {
            lines.add(
                "  That repeats events, to get those that the tag view lacks. It had reached "
                    + reached);
          }
        });
    return lines;
  }

  private void assignOffset(DiskTables.Entry entry, Consumer<SourceRow> rows) {
    var value = new RecordInput(entry.value());
    var name = value.text();
    if (!value.hasMore()) {
      translated.put(name, offset);
      return;
    }
    for (var tag : value.list(RecordInput::text)) {
      update(tag, feed -> feed.beforeFirstMissing = Math.min(feed.beforeFirstMissing, offset));
    }
    var time =
        new TimeUuid(DiskTables.numberOf(entry.key(), 0), DiskTables.numberOf(entry.key(), 1));
    offset = time.offsetAfter(offset);
    rows.accept(new SourceRow(name, EntityItem.read(value), offset));
  }

  private void put(TimeUuid time, RecordOutput value) {
    sorted.put(DiskTables.key("", time.ticks(), time.node(), added++), value.toArray());
  }

  private void update(String tag, Consumer<Feed> change) {
    change.accept(allTags);
    if (feedOfKey.containsKey(tag)) {
      change.accept(feedOfKey.get(tag));
    }
  }

  private static String keyOf(String projection) {
    return projection.substring(projection.indexOf('/') + 1);
  }
}
