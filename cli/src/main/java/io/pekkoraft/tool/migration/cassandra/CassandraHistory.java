package io.pekkoraft.tool.migration.cassandra;

import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.SourceFindings;
import io.pekkoraft.tool.migration.cassandra.CassandraDecisions.Duplicates;
import io.pekkoraft.tool.migration.cassandra.CassandraDecisions.TagOnly;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Merges the rows that pekko-persistence-cassandra has stored for one persistence id into a single
 * history, and reports where the rows are ambiguous. The rows come from the journal table and from
 * the <em>tag view</em>, the table in which the plugin stores a copy of each event for each of its
 * tags. The events that are kept are passed to the {@link CassandraTimeline}, which sorts the
 * events of all entities by time and assigns their offsets.
 *
 * <p>Copying only the journal table would not be enough. Cassandra lets two writers (two actors
 * that run as the same entity) store the same sequence number, and the plugin writes and deletes
 * the rows of the tag view separately from the rows of the journal. This library's event store,
 * into which the history is copied, has only one event for each sequence number, and its queries by
 * tag read that same event rather than a copy. The operator's {@link CassandraDecisions} determine
 * which events are kept.
 *
 * <p>The caller must first report up to which sequence number the events are deleted ({@link
 * #deletedTo(long)}) and which snapshots exist ({@link #snapshotAt}). It must then add the rows in
 * order of sequence number and time. Only the rows of one sequence number are held in memory.
 */
final class CassandraHistory {
  private static final String DUPLICATES =
      "Two instances of an entity have written conflicting events, so its history is ambiguous."
          + " Choose the events to copy with --duplicates=replay, first or last.";
  private static final String DROPPED =
      "Only the tag view (the table tag_views) has these events, usually because they were deleted."
          + " --tag-only=drop leaves them out. --tag-only=restore leaves out only those that no"
          + " snapshot covers.";
  private static final String RESTORED =
      "These deleted events are restored from the tag view. Keep the snapshots of their entities,"
          + " because a recovery without a snapshot would replay the restored events.";
  private static final String RESTORED_BELOW_END =
      "These events are the last of their entities, and are deleted, but the tag view has only"
          + " earlier events. If those were restored, the entity's highest sequence number would"
          + " decrease. Persist one more event for each of these entities, or pass"
          + " --tag-only=drop.";
  private static final String GAP =
      "Each of these events follows a gap in the sequence numbers, and the entity's recovery needs"
          + " the missing events. If the missing events were just written, run the command again."
          + " Otherwise repair the journal table, or pass --allow-gaps to copy the history with the"
          + " gap.";
  private static final String NOT_IN_VIEW =
      "The tag view lacks these events, possibly because they were just written. In the copy,"
          + " queries by tag return them.";
  private static final String OTHER_PAYLOAD =
      "The tag view has another payload for these events. The copy uses the payload from the"
          + " journal table.";
  private static final String MOVED =
      "These events have an earlier time than a preceding event of the same entity. In the copy,"
          + " their offsets follow the order of the sequence numbers.";

  /** A row of the journal table or of the tag view. A row of the tag view has exactly one tag. */
  record Stored(TimeUuid time, EventRecord event, boolean isOfTagView) {}

  private final String id;
  private final CassandraDecisions decisions;
  private final SourceFindings findings;
  private final CassandraTimeline timeline;

  private long deletedTo;
  private long lastSnapshot;

  /**
   * The rows with the current sequence number, grouped by their time UUID. Rows with the same time
   * UUID are copies of the same event.
   */
  private final Map<TimeUuid, List<Stored>> rows = new LinkedHashMap<>();

  private long number;
  private long previousNumber;

  /**
   * The writer UUIDs that have appeared so far. The set is cleared at the event where the entity's
   * recovery would start. {@link #newestWriter} is the most recent addition to this set.
   */
  private final Set<String> writers = new HashSet<>();

  private String newestWriter = "";

  /**
   * The time at which the previous event of this entity was placed on the timeline. This time never
   * decreases, even if a writer's clock went backward, so the events stay in the order of their
   * sequence numbers.
   */
  private TimeUuid position;

  private boolean hasBegun;

  /** The sequence number of the last event that was added to the timeline, or 0. */
  private long lastKept;

  CassandraHistory(
      String id,
      CassandraDecisions decisions,
      SourceFindings findings,
      CassandraTimeline timeline) {
    this.id = id;
    this.decisions = decisions;
    this.findings = findings;
    this.timeline = timeline;
    this.position = TimeUuid.beforeEventsOf(id);
  }

  String id() {
    return id;
  }

  void deletedTo(long sequenceNr) {
    deletedTo = sequenceNr;
  }

  void snapshotAt(long sequenceNr) {
    lastSnapshot = Math.max(lastSnapshot, sequenceNr);
  }

  /**
   * Adds the next row, in order of sequence number and time. Among rows with the same time, the row
   * of the journal table must be added first.
   */
  void add(Stored row) {
    if (row.event().sequenceNr() != number) {
      endNumber();
      number = row.event().sequenceNr();
    }
    // Ignore journal rows up to deletedTo. When an entity deletes its events, the plugin first
    // records that sequence number in its metadata table, and may then fail to remove the rows.
    if (row.isOfTagView() || number > deletedTo) {
      rows.computeIfAbsent(row.time(), time -> new ArrayList<>()).add(row);
    }
  }

  void end() {
    endNumber();
    beginAfter(deletedTo);
    if (0 < lastKept && lastKept < deletedTo) {
      findings.obstacle(RESTORED_BELOW_END, "Event " + deletedTo + " of " + id);
    }
  }

  private void endNumber() {
    var candidates = new ArrayList<Stored>();
    for (var copies : rows.values()) {
      if (!copies.get(0).isOfTagView()) {
        candidates.add(copies.get(0));
      } else if (decisions.tagOnly() == TagOnly.RESTORE
          && number <= deletedTo
          && deletedTo <= lastSnapshot) {
        findings.difference(RESTORED, where());
        candidates.add(copies.get(0));
      } else {
        findings.ambiguity(decisions.tagOnly() != TagOnly.STOP, DROPPED, where());
        copies.forEach(copy -> timeline.drop(copy.time(), copy.event().tags()));
      }
    }
    if (!candidates.isEmpty()) {
      var replayedAfter = Math.max(deletedTo, lastSnapshot);
      if (number > Math.max(previousNumber, replayedAfter) + 1) {
        findings.ambiguity(decisions.allowsGaps(), GAP, where());
      }
      if (previousNumber <= replayedAfter && replayedAfter < number) {
        // The entity's recovery would start at this event, because the earlier events are deleted
        // or covered by a snapshot. Pekko's replay filter, which Duplicates.REPLAY imitates, would
        // therefore have seen no earlier writer.
        writers.clear();
      }
      choose(candidates);
      previousNumber = number;
    }
    rows.clear();
  }

  private void choose(List<Stored> candidates) {
    var last = candidates.get(candidates.size() - 1);
    // Determine the event that Pekko's replay filter would keep. The filter ignores the events of a
    // writer once a newer writer has appeared, so it may keep none of the candidates. If it keeps
    // none but a snapshot covers this sequence number, use the last candidate, because the snapshot
    // may include the effect of that event.
    var replayed = number <= lastSnapshot ? last : null;
    for (var candidate : candidates) {
      var writer = candidate.event().writer();
      if (writers.add(writer) || writer.equals(newestWriter)) {
        newestWriter = writer;
        replayed = candidate;
      }
    }
    var choice = decisions.duplicatesById().getOrDefault(id, decisions.duplicates());
    if (candidates.size() > 1 || replayed == null) {
      var by = candidates.stream().map(candidate -> candidate.event().writer()).toList();
      findings.ambiguity(choice != Duplicates.STOP, DUPLICATES, where() + ", by " + by);
    }
    var chosen =
        switch (choice) {
          case FIRST -> candidates.get(0);
          case LAST -> last;
          case REPLAY, STOP -> replayed;
        };
    if (chosen != null) {
      keep(chosen);
    }
  }

  /**
   * Adds the chosen event to the timeline, and reports a difference if the tag view lacks the row
   * for one of the event's tags or has a different payload for the event. The event also receives
   * the tags that it has only in the tag view, because queries for these tags used to return it.
   */
  private void keep(Stored row) {
    var event = row.event();
    var tags = new HashSet<>(event.tags());
    var notInView = new HashSet<>(event.tags());
    for (var copy : rows.get(row.time())) {
      if (copy.isOfTagView()) {
        tags.addAll(copy.event().tags());
        notInView.removeAll(copy.event().tags());
      }
      if (!copy.event().payload().equals(event.payload())) {
        findings.difference(OTHER_PAYLOAD, where() + ", in " + copy.event().tags());
      }
    }
    if (!notInView.isEmpty()) {
      findings.difference(NOT_IN_VIEW, where() + ", in " + notInView);
    }
    beginAfter(Math.min(deletedTo, number - 1));
    if (position.isAfter(row.time())) {
      findings.difference(MOVED, where());
    } else {
      position = row.time();
    }
    timeline.add(position, id, new EntityItem.Event(event.withTags(tags)), notInView);
    lastKept = number;
  }

  private void beginAfter(long deleted) {
    if (!hasBegun && deleted > 0) {
      timeline.add(position, id, new EntityItem.Deletion(deleted), Set.of());
    }
    hasBegun = true;
  }

  private String where() {
    return "Event " + number + " of " + id;
  }
}
