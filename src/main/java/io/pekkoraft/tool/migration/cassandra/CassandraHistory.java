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
 * Makes one history of what the journal and the tag view have of a persistence id, and reports
 * where they are ambiguous. It gets the deletion and the snapshots first, and then the rows by
 * number and time. It holds only the rows of one number.
 *
 * <p>Copying the journal's table would not be enough. Cassandra lets two writers store the same
 * sequence number, and the plugin writes and deletes the rows of the tag view apart from those of
 * the journal. The event store has one event for each number, and its tags are only an index. So
 * the operator's {@link CassandraDecisions} say what stays.
 */
final class CassandraHistory {
  private static final String DUPLICATES =
      "Two writers have overlapped, so an entity has no single history."
          + " --duplicates=replay, first or last chooses one.";
  private static final String DROPPED =
      "Only the tag view has these events, usually because they were deleted. --tag-only=drop"
          + " leaves them out. --tag-only=restore leaves out only those that no snapshot covers.";
  private static final String RESTORED =
      "These deleted events are restored from the tag view. Their entities need their snapshots.";
  private static final String GAP =
      "Events that a recovery needs are missing before these. Repeat the run if they were just"
          + " written, or repair the table. --allow-gaps copies the rest.";
  private static final String NOT_IN_VIEW =
      "The tag view lacks these events, or they were just written. In the copy, their tags have"
          + " them.";
  private static final String OTHER_PAYLOAD =
      "The tag view has another payload for these events. The copy has that of the journal.";
  private static final String MOVED =
      "These events have an earlier time than their predecessors. In the copy, they follow them.";

  /** A row of the journal, or one of the tag view, which has one tag. */
  record Stored(TimeUuid time, EventRecord event, boolean isOfTagView) {}

  private final String id;
  private final CassandraDecisions decisions;
  private final SourceFindings findings;
  private final CassandraTimeline timeline;

  private long deletedTo;
  private long lastSnapshot;

  /** The rows of the present number. Those of one time are copies of one event. */
  private final Map<TimeUuid, List<Stored>> rows = new LinkedHashMap<>();

  private long number;
  private long previousNumber;

  /** The writers so far, and the one that has appeared last. */
  private final Set<String> writers = new HashSet<>();

  private String newestWriter = "";

  /** The time by which the last item is sorted. It never goes back, although clocks do. */
  private TimeUuid position;

  private boolean hasBegun;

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

  /** Of the rows of one time, that of the journal must come first. */
  void add(Stored row) {
    if (row.event().sequenceNr() != number) {
      endNumber();
      number = row.event().sequenceNr();
    }
    // The plugin records a deletion first, and may then fail to remove the rows.
    if (row.isOfTagView() || number > deletedTo) {
      rows.computeIfAbsent(row.time(), time -> new ArrayList<>()).add(row);
    }
  }

  void end() {
    endNumber();
    beginAfter(deletedTo);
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
        writers.clear(); // A recovery begins here, and knows no earlier writer.
      }
      choose(candidates);
      previousNumber = number;
    }
    rows.clear();
  }

  private void choose(List<Stored> candidates) {
    var last = candidates.get(candidates.size() - 1);
    // A snapshot may contain the events of an older writer, so these stay.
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

  /** The event also gets the tags that only the tag view gives it, since queries had them. */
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
