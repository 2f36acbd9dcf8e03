package io.pekkoraft.internal.store;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A summary, without payloads, of what one entity has stored. It is the result of {@link
 * EventRequest.Inspect}. That request specifies a range of the entity's events, which {@code
 * lastOffsets}, {@code unreadTo} and {@code lastGap} describe. Repair operations, such as deleting
 * an entity or replacing an event, use the summary to check their preconditions and to determine
 * which projections they affect.
 *
 * <p>An offset is the position of a write in the order of all writes to the event store. A {@link
 * Feed} is the sequence of entries that one query reads, such as the events with one tag or the
 * changes of durable states.
 *
 * @param version an opaque value that normally changes when the entity gets a new event, a
 *     different newest snapshot or a new durable state, or is repaired
 * @param erasedAt the sequence number of the last deletion of the whole entity, or 0. Such a
 *     deletion takes a sequence number of its own, as an event does; see {@link EventPage#erasedAt}
 * @param firstEvent the sequence number of the first event that is not deleted, or the highest
 *     sequence number plus one if there is no such event
 * @param snapshots the stored snapshots, newest first
 * @param writtenAt the latest timestamp among the entity's last event, its snapshots and its
 *     durable state, in milliseconds since 1970, or 0 if the entity has no such data
 * @param replacedAt the offset at which the payload of an event was last replaced, or 0
 * @param repairedAt the offset of the entity's last repair that has made earlier reads outdated, or
 *     0. The sequence numbers of a deleted entity can be reset to start at 1 again, which also
 *     counts as such a repair. Some requests, such as saving a snapshot, are normally rejected if
 *     their sender read the entity before that repair; see {@link EventRequest.Fenced}
 * @param lastOffsets the highest offset of the entity's entries in each {@link Feed}, keyed by the
 *     hash of a {@code FeedTopic} with the feed's kind and name. The entries that count are the
 *     requested events ({@link EventRequest.Inspect#events}), and the durable state or the record
 *     of its deletion
 * @param unreadTo 0 if all requested events were read. The events are read from the newest to the
 *     oldest. If a size limit was reached, the events up to this offset are missing from {@code
 *     lastOffsets}, so the caller must assume that they may have any tag
 * @param lastGap the highest sequence number in the requested range, up to {@link #highest}, that
 *     has no event although an earlier event in the range exists, or 0 if no such number was found.
 *     A number has no event if, for example, the journal rejected that event
 */
public record EntityInventory(
    IdSummary summary,
    String version,
    long erasedAt,
    long firstEvent,
    List<Snapshot> snapshots,
    boolean hasState,
    long writtenAt,
    long replacedAt,
    long repairedAt,
    Map<Integer, Long> lastOffsets,
    long unreadTo,
    long lastGap) {
  public record Snapshot(long sequenceNr, long timestamp) {}

  public String id() {
    return summary.persistenceId();
  }

  public long highest() {
    return summary.highestSequenceNr();
  }

  public boolean hasData() {
    return firstEvent <= highest() || !snapshots.isEmpty() || hasState;
  }

  /**
   * Returns the sequence numbers of the snapshots between {@code from} and {@code to}, both
   * inclusive, newest first.
   */
  public List<Long> snapshotsIn(long from, long to) {
    return snapshots.stream()
        .map(Snapshot::sequenceNr)
        .filter(it -> from <= it && it <= to)
        .toList();
  }

  /**
   * Returns the sequence number of the newest snapshot whose sequence number is at most {@code
   * max}, or empty if there is no such snapshot.
   */
  public Optional<Long> newestSnapshot(long max) {
    return snapshotsIn(0, max).stream().findFirst();
  }
}
