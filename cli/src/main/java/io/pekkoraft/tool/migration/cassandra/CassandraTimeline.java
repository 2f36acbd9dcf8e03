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
 * Sorts the events of all entities by time, assigns their new offsets, and translates the stored
 * offsets of projections. Cassandra's offsets are time-based UUIDs, whereas the event store needs
 * numbers in a single order.
 *
 * <p>Each projection is sorted among the events at the time of its stored offset, and receives the
 * new offset of the event before it. For example, with events at the times 3, 5 and 9, a projection
 * at time 7 receives the offset of the event at time 5. To keep the events of an entity in order,
 * the caller may move an event to a later time, but never to an earlier time. All events that a
 * projection has yet to process therefore come after its new offset.
 *
 * <p>Projections have read the <em>tag view</em>, the table in which the Cassandra plugin stores a
 * copy of each tagged event. If an event with a projection's tag precedes the projection's offset
 * but is missing from the tag view, the projection may not have received it. The projection's
 * offset is then moved back, so that the projection receives that event too.
 */
final class CassandraTimeline {
  private static final String UNPROJECTED =
      "The copy leaves out events that exist only in the tag view, and these projections may not"
          + " have processed them yet. Let the projections catch up in the old application, or pass"
          + " --drop-unprojected.";

  /**
   * The facts about the events of one tag, or of all tags, that are needed to translate and check a
   * projection's offset. {@code lastDropped} is the time of the latest event that was passed to
   * {@link CassandraTimeline#drop}. Queries by tag used to return such an event, but the migration
   * omits it. {@code beforeFirstMissing} is the new offset that precedes the first event that is
   * missing from the tag view.
   */
  private static final class Feed {
    boolean exists;
    TimeUuid lastDropped = new TimeUuid(0, 0);
    long beforeFirstMissing = Long.MAX_VALUE;
  }

  private final SourceFindings findings;
  private final DiskTables.Table sorted;
  private final Map<String, TimeUuid> projections;
  private final Map<String, Long> translated = new TreeMap<>();

  /**
   * The {@link Feed} for each projection key. Offset tables do not record which tag a projection
   * reads, but by convention the projection's key is the tag. If no event has the key as a tag, the
   * projection may read any tag, and {@link #allTags} is used instead.
   */
  private final Map<String, Feed> feedOfKey = new HashMap<>();

  private final Feed allTags = new Feed();
  private long added;
  private long offset;

  /**
   * Creates an empty timeline.
   *
   * @param sorted an empty table, in which the items are sorted by time
   * @param projections the stored offset of each projection, keyed by {@code NAME/KEY} of the
   *     projection id
   */
  CassandraTimeline(
      DiskTables.Table sorted, SourceFindings findings, Map<String, TimeUuid> projections) {
    this.findings = findings;
    this.sorted = sorted;
    this.projections = projections;
    projections.keySet().forEach(name -> feedOfKey.put(keyOf(name), new Feed()));
  }

  /**
   * Adds an event, or an {@link EntityItem.Deletion} that records up to which sequence number the
   * entity's events are deleted, at the given time. Items with the same time keep the order in
   * which they were added.
   *
   * @param tagsNotInView the event's tags for which the tag view has no row
   */
  void add(TimeUuid time, String id, EntityItem item, Set<String> tagsNotInView) {
    var value = new RecordOutput().text(id).list(tagsNotInView, RecordOutput::text);
    item.write(value);
    put(time, value);
    if (item instanceof EntityItem.Event event) {
      event.value().tags().forEach(tag -> update(tag, feed -> feed.exists = true));
    }
  }

  /**
   * Records an event that queries for the given tags used to return, but that the migration omits.
   */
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

  /**
   * Assigns the offsets, and passes all items to {@code rows} in offset order. Returns the lines
   * that tell the operator from which offset each projection continues.
   *
   * @param dropsUnprojected true if the operator accepts that the migration omits events that a
   *     projection may not have processed yet
   */
  List<String> end(boolean dropsUnprojected, Consumer<SourceRow> rows) {
    // Insert each projection as an entry that contains only its name. The entry sorts directly
    // after the events whose time is not later than the projection's stored offset.
    projections.forEach((name, time) -> put(time, new RecordOutput().text(name)));
    sorted.entries().forEach(entry -> assignOffset(entry, rows));
    var lines = new ArrayList<String>();
    translated.forEach((name, reached) -> {
      var feed = feedOfKey.get(keyOf(name)).exists ? feedOfKey.get(keyOf(name)) : allTags;
      if (feed.lastDropped.isAfter(projections.get(name))) {
        findings.ambiguity(dropsUnprojected, UNPROJECTED, name);
      }
      lines.add(name + " continues after offset " + Math.min(reached, feed.beforeFirstMissing));
      if (feed.beforeFirstMissing < reached) {
        lines.add(
            "  This offset repeats some events, so that the projection also gets the events"
                + " that are missing from the tag view. It had reached "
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
