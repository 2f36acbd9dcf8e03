package io.pekkoraft.internal.store;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What an entity has stored, as far as a repair must know it.
 *
 * @param version changes with each new event, newest snapshot, durable state and repair
 * @param erasedAt see {@link EventPage#erasedAt}
 * @param firstEvent the number of the first event; without one, the highest number plus one
 * @param snapshots the newest first
 * @param writtenAt the latest timestamp of its last event, its snapshots and its state, in
 *     milliseconds since 1970; 0 if it has none of them
 * @param replacedAt the offset at which a payload was last replaced, or 0
 * @param repairedAt the offset of the last repair or reset that has outdated what was read before
 *     it, or 0
 * @param lastOffsets the highest offset that the requested events and the state or its tombstone
 *     have in each feed, by the hash of its topic
 * @param unreadTo 0, or the events up to this offset were too many to read, and may have any tag
 * @param lastGap the highest of the requested numbers that is missing after an event, or 0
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

  /** The numbers of the snapshots between two inclusive bounds, the newest first. */
  public List<Long> snapshotsIn(long from, long to) {
    return snapshots.stream()
        .map(Snapshot::sequenceNr)
        .filter(it -> from <= it && it <= to)
        .toList();
  }

  /** The number of the newest snapshot that is not above {@code max}. */
  public Optional<Long> newestSnapshot(long max) {
    return snapshotsIn(0, max).stream().findFirst();
  }
}
