package io.pekkoraft.tool.migration.file;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.recovery.export.Origin;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.schema.Topic;
import io.pekkoraft.tool.migration.DiskTables;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.ScanContext;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Finds the feeds that a user has changed by editing an export. A feed is what a query reads, such
 * as the events of one tag in a range of slices. A projection that has read the old feed would
 * continue from its offset, and never see the edits before it.
 *
 * <p>Rebuilding all projections after any edit is no answer, because one that sends mail can't
 * begin again. Nor can the import compare the file with the old store, which may be gone. So each
 * exported line repeats its id and tags in its {@link Origin}. This class compares that with what
 * the line has now, and records each topic and slice that differs.
 *
 * <p>For example, {@code Product|42} in slice 821 is renamed to {@code Article|42} in slice 156,
 * and its events keep the tag {@code products}:
 *
 * <pre>
 * topic            is edited in slices    has lost lines to
 * type Product     821                    another topic
 * type Article     156
 * tag products     821 and 156            another slice
 * all events       821 and 156            another slice
 * </pre>
 *
 * <p>A projection of one of these feeds is outdated ({@link #isEdited}), and one of the tag {@code
 * carts} continues. The operator may keep an outdated projection, unless that loses events ({@link
 * #hasLostLines}). If the instance for the slices from 512 is at offset 400, and that for the lower
 * ones at 900, neither would process the renamed event at offset 700.
 */
final class FeedEdits {
  private static final byte[] PRESENT = {};

  // These stand in a key in the place of a slice, and say where lines of the topic have gone.
  private static final int LOST_TO_OTHER_SLICE = -1;
  private static final int LOST_TO_OTHER_TOPIC = -2;

  private final MissingHistory missing;
  private final Consumer<String> report;

  /**
   * A set of (name, kind, slice) for each edited slice of a topic, and of (name, kind) for each
   * reported topic. It is on disk, because each id is a topic too.
   */
  private final DiskTables.Table edited;

  /** The former slices of the renamed ids that have deleted events. */
  private final BitSet renamedWithDeletions = new BitSet();

  /**
   * @param report gets the name of each edited topic once, such as "events by tag products"
   */
  FeedEdits(ScanContext scan, MissingHistory missing, Consumer<String> report) {
    this.missing = missing;
    this.report = report;
    this.edited = scan.table("edited-feeds");
  }

  /**
   * Records the edits of an event or a state. New tags change only the feeds that gain or lose the
   * line. A new id or content changes all its feeds.
   *
   * @param origin empty for a line that the user has added
   * @param now the id and the tags that the line has in the file
   * @param isRewritten whether its payload or its place among the exported lines is new
   */
  void compare(Part part, Optional<Origin> origin, Origin now, boolean isRewritten) {
    var before = origin.orElse(now);
    if (before.equals(now) && !isRewritten) {
      return;
    }
    var changesAll = isRewritten || !before.persistenceId().equals(now.persistenceId());
    var oldTopics = LineTopics.of(part, before);
    var newTopics = LineTopics.of(part, now);
    for (var topic : oldTopics.all()) {
      if (changesAll || !newTopics.contains(topic)) {
        addEdit(topic, oldTopics.slice());
      }
      if (!newTopics.contains(topic)) {
        addEdit(topic, LOST_TO_OTHER_TOPIC);
      } else if (newTopics.slice() != oldTopics.slice()) {
        addEdit(topic, LOST_TO_OTHER_SLICE);
      }
    }
    for (var topic : newTopics.all()) {
      if (changesAll || !oldTopics.contains(topic)) {
        addEdit(topic, newTopics.slice());
        missing.inheritMarks(newTopics.slice(), topic, oldTopics.ofType());
      }
    }
  }

  /**
   * Records the rename of an exported entity that has deleted events. They have no lines to
   * compare, but a projection may have read them under the old id.
   */
  void compareDeletedEvents(Origin origin, String id) {
    var now = new Origin(id, List.of());
    if (!origin.equals(now)) {
      renamedWithDeletions.set(Slices.sliceOf(origin.persistenceId()));
      compare(Part.EVENTS, Optional.of(origin), now, /* isRewritten= */ false);
    }
  }

  private void addEdit(Topic topic, int slice) {
    reportOnce(topic);
    edited.put(DiskTables.key(topic.name(), topic.kind().ordinal(), slice), PRESENT);
  }

  /** The queries for ids and for the events of one id are not listed. */
  private void reportOnce(Topic topic) {
    var kind = topic.kind();
    var reported = DiskTables.key(topic.name(), kind.ordinal());
    if (kind != Kind.IDS && kind != Kind.EVENTS_BY_ID && edited.get(reported).isEmpty()) {
      edited.put(reported, PRESENT);
      var name =
          topic.name().isEmpty() && kind != Kind.ALL_EVENTS ? "(ids without a type)" : topic.name();
      report.accept((AdminJson.word(kind).replace('-', ' ') + " " + name).strip());
    }
  }

  /** Whether a feed may differ from the exported one. Ask when the whole file has been read. */
  boolean isEdited(Feed feed) {
    return hasEdit(feed, feed.minSlice(), feed.maxSlice()) || mayHaveHadRenamedDeletedEvents(feed);
  }

  /**
   * The tags of deleted events are unknown, so each tag counts that has lost events in the slice.
   */
  private boolean mayHaveHadRenamedDeletedEvents(Feed feed) {
    return feed.kind() == Kind.EVENTS_BY_TAG
        && renamedWithDeletions.stream()
            .anyMatch(slice -> missing.mayHaveDeletedEvents(slice, Topic.of(feed)));
  }

  /** Whether lines may have moved from a feed to another tag, type or range of slices. */
  boolean hasLostLines(Feed feed) {
    var hasAllSlices = feed.equals(new Feed(feed.kind(), feed.name()));
    return hasEdit(feed, LOST_TO_OTHER_TOPIC, LOST_TO_OTHER_TOPIC)
        || !hasAllSlices && hasEdit(feed, LOST_TO_OTHER_SLICE, LOST_TO_OTHER_SLICE);
  }

  private boolean hasEdit(Feed feed, int minSlice, int maxSlice) {
    var from = DiskTables.key(feed.name(), feed.kind().ordinal(), minSlice);
    var to = DiskTables.key(feed.name(), feed.kind().ordinal(), maxSlice + 1);
    return edited.entries(from, to).findAny().isPresent();
  }
}
