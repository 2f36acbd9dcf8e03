package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.store.replica.BatchPosition;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Identifies the state of all event groups at one position of the archive, which is the continuous
 * backup. Event groups are the Raft groups of the event store, this library's replicated storage
 * for persistent actors.
 *
 * <p>A restore uses cuts to describe both its target and how far it has come. So does a standby,
 * which is a copy of the data that keeps applying new writes from the archive. Two restores that
 * have reached equal cuts have equal data in their event groups, even if they started from
 * different full backups.
 *
 * @param end the position in the archive: a segment (an uploaded object with a range of writes), an
 *     offset (a position in the order of all writes to the event store), and a time
 * @param generation the {@link ArchiveGeneration} (a period in which one node, the archiver, writes
 *     the archive) that contains the segment of {@code end}. The segment number alone is ambiguous,
 *     because a deposed archiver may have written a different segment with the same number
 * @param format the format version of the data
 * @param positions for each group, the last batch whose writes are all included in the cut. A group
 *     commits its writes in numbered batches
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

  /** Returns the number of event groups of the archived cluster. */
  public int groups() {
    return positions.size();
  }

  /**
   * Returns true if both cuts are at the same position of the same segment. The batch positions and
   * format versions are not compared.
   */
  public boolean endsLike(ArchiveCut other) {
    return end.equals(other.end) && generation.equals(other.generation);
  }

  /**
   * Returns true if this cut includes all writes of {@code other}, which must be a cut of the same
   * archive.
   */
  public boolean includes(ArchiveCut other) {
    return offset() >= other.offset() && laterOf(positions, other.positions).equals(positions);
  }

  /** Returns the earliest cut that includes both this cut and {@code other}. */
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
