package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.store.replica.BatchPosition;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The state of all event groups at one position of the archive. Two restores that have reached
 * equal cuts have equal data, whichever base backups they began with.
 *
 * @param generation the one that has the segment of {@code end}. The number alone would not
 *     identify it, because a deposed archiver may have written a segment with the same number
 * @param format the format version of the data
 * @param positions for each group, the last batch that the cut has as a whole
 */
public record ArchiveCut(
    ArchivePosition end, ArchiveGeneration generation, int format, List<BatchPosition> positions) {

  static ArchiveCut endOf(ArchiveCatalog catalog) {
    return new ArchiveCut(
        catalog.end(), catalog.generation(), catalog.format(), catalog.positions());
  }

  ArchiveCut with(List<BatchPosition> other) {
    return new ArchiveCut(end, generation, format, other);
  }

  public Instant time() {
    return Instant.ofEpochMilli(end.millis());
  }

  public long offset() {
    return end.offset();
  }

  public long segment() {
    return end.segment();
  }

  /** The number of event groups of the archived cluster. */
  public int groups() {
    return positions.size();
  }

  /** Whether both lie at the same position of the same segment. */
  public boolean endsLike(ArchiveCut other) {
    return end.equals(other.end) && generation.equals(other.generation);
  }

  /** Whether this cut has all writes of another cut of the same archive. */
  public boolean includes(ArchiveCut other) {
    return offset() >= other.offset() && laterOf(positions, other.positions).equals(positions);
  }

  /** The earliest cut that includes both. */
  public ArchiveCut with(ArchiveCut other) {
    return (other.offset() > offset() ? other : this).with(laterOf(positions, other.positions));
  }

  static List<BatchPosition> laterOf(List<BatchPosition> one, List<BatchPosition> other) {
    return IntStream.range(0, one.size())
        .mapToObj(
            group -> (other.get(group).batch() > one.get(group).batch() ? other : one).get(group))
        .toList();
  }
}
