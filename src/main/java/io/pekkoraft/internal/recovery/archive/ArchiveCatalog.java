package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.store.replica.BatchPosition;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The table of contents of the whole archive, as of one segment: its generations, base backups,
 * gaps and trusted times.
 *
 * <p>A single catalog file would have to be overwritten in each round, possibly by two archivers at
 * once. So each segment begins with a catalog of its own, and the newest one counts. It stays small
 * because it does not list the segments. They are numbered through the whole archive, and their
 * names follow from that: if generation 3 starts at segment 101, then segment 142 is {@code
 * generation-3/ID/segment-42}.
 *
 * @param format the format version that was active when the segment was written
 * @param overrides how often an operator has overridden the {@link OwnershipCheck}; see {@link
 *     SegmentId}
 * @param end the number of this segment, the offset up to which the writes are archived, and the
 *     last trusted time
 * @param positions for each group, the last batch that the archive has as a whole
 * @param bytes the compressed size of all segments so far, including expired ones
 * @param elapsedMillis the clock for retention and schedules: the sum of the {@link ElapsedTime} of
 *     all archivers. It stands still while no node runs
 * @param generations those that have segments and have not expired, the oldest first. Empty only
 *     before the first segment
 * @param times the times that a restore can rely on
 * @param inventory the base backups, the gaps, and the state of the background tasks
 */
record ArchiveCatalog(
    int format,
    @JsonProperty("consents") long overrides,
    ArchivePosition end,
    List<BatchPosition> positions,
    long bytes,
    long elapsedMillis,
    List<GenerationStart> generations,
    @JsonProperty("timeline") TrustedTimes times,
    ArchiveInventory inventory) {

  /** A generation has the segments from {@code firstSegment} until the next generation starts. */
  record GenerationStart(@JsonProperty("claim") ArchiveGeneration generation, long firstSegment) {}

  /** The catalog of a new archive. It is never stored; the first segment continues it. */
  static ArchiveCatalog empty(List<BatchPosition> positions) {
    return new ArchiveCatalog(
        0,
        0,
        ArchivePosition.ORIGIN,
        positions,
        0,
        0,
        List.of(),
        TrustedTimes.EMPTY,
        ArchiveInventory.EMPTY);
  }

  /** Group ids are random, and change with each restore or recovery. So they identify a cluster. */
  static long clusterIdOf(List<BatchPosition> positions) {
    return positions.stream().mapToLong(BatchPosition::group).sum();
  }

  long clusterId() {
    return clusterIdOf(positions);
  }

  /** The groups of {@link #positions}. */
  GroupLayout groups() {
    return new GroupLayout(positions.size());
  }

  long firstSegment() {
    return generations.get(0).firstSegment();
  }

  /** Identifies the segment that has this catalog. */
  SegmentId segmentId() {
    var last = generationOf(end.segment());
    return new SegmentId(
        overrides, end.segment(), last.generation(), end.segment() - last.firstSegment() + 1);
  }

  /** The generation of the segment that has this catalog. */
  ArchiveGeneration generation() {
    return generationOf(end.segment()).generation();
  }

  /** Whether this catalog is older than a segment, in the order of {@link SegmentId}. */
  boolean precedes(SegmentId segmentId) {
    return overrides != segmentId.overrides()
        ? overrides < segmentId.overrides()
        : end.segment() < segmentId.segment();
  }

  /** The name of the object of a segment. */
  String objectOf(long segment) {
    var start = generationOf(segment);
    return start.generation().segment(segment - start.firstSegment() + 1);
  }

  GenerationStart generationOf(long segment) {
    var found = generations.get(0);
    for (var start : generations) {
      found = start.firstSegment() <= segment ? start : found;
    }
    return found;
  }

  ArchiveCatalog withOverrides(long count) {
    return new ArchiveCatalog(
        format, count, end, positions, bytes, elapsedMillis, generations, times, inventory);
  }

  ArchiveCatalog with(ArchiveInventory changed) {
    return new ArchiveCatalog(
        format, overrides, end, positions, bytes, elapsedMillis, generations, times, changed);
  }

  /** Records that the writes after this segment are lost to the archive. */
  ArchiveCatalog withGap(String cause) {
    var reason =
        "The archive has a gap after "
            + Instant.ofEpochMilli(end.millis())
            + ", and continues with a new base backup. "
            + cause;
    return with(
        inventory
            .with(ArchiveInventory.Gap.permanentAfter(end))
            .with(new ArchiveInventory.Loss(reason, elapsedMillis)));
  }

  /**
   * Whether the next segment need not continue this one, because the archive is new or ends in a
   * gap.
   */
  boolean startsNewChain() {
    return end.segment() == 0
        || inventory.gaps().contains(ArchiveInventory.Gap.permanentAfter(end));
  }

  /**
   * Computes the catalog of the next segment, without what has expired.
   *
   * @param size the compressed size of the segment in bytes
   * @param newTimes the trusted times, including those of the segment
   * @param passedMillis the {@link ElapsedTime} since this catalog
   */
  ArchiveCatalog after(
      ArchiveGeneration generation,
      int newFormat,
      ArchiveSegment segment,
      int size,
      TrustedTimes newTimes,
      long passedMillis) {
    var number = end.segment() + 1;
    var kept = new ArrayList<>(generations);
    if (kept.isEmpty() || !generation().equals(generation)) {
      kept.add(new GenerationStart(generation, number));
    }
    kept.removeIf(it -> it.generation().number() < inventory.expired().below());
    var first = kept.get(0).firstSegment();
    var newEnd = new ArchivePosition(number, segment.to(), newTimes.latestMillis());
    var elapsed = elapsedMillis + passedMillis;
    return new ArchiveCatalog(
        newFormat,
        overrides,
        newEnd,
        segment.positions(),
        bytes + size,
        elapsed,
        List.copyOf(kept),
        newTimes.withoutRangesBefore(first),
        inventory.afterSegment(newEnd, elapsed));
  }

  /** The chain of each usable base backup, the oldest first. */
  List<BackupChain> chains() {
    return inventory.bases().stream()
        .flatMap(base -> inventory.chainOf(base, end).stream())
        .toList();
  }

  /**
   * Where the next chain starts, or this one ends if that is earlier. Chains overlap, so a
   * verification reads each only up to here.
   */
  ArchivePosition startOfNextChain(BackupChain chain) {
    return chains().stream()
        .dropWhile(it -> !it.equals(chain))
        .skip(1)
        .findFirst()
        .map(BackupChain::first)
        .filter(it -> it.isBefore(chain.last()))
        .orElse(chain.last());
  }

  /**
   * The newest chain that leads to the end of the archive; empty until a base backup follows a gap.
   */
  Optional<BackupChain> currentChain() {
    return chains().stream().filter(it -> it.last().equals(end)).reduce((older, newer) -> newer);
  }

  /** The restorable ranges, in ascending order: the times that are trusted and lie in a chain. */
  List<RestorableRange> ranges() {
    var chains = chains();
    var parts =
        times.trusted().stream()
            .flatMap(range -> chains.stream().flatMap(it -> it.partOf(range).stream()))
            .sorted(Comparator.comparingLong(part -> part.first().millis()))
            .map(TrustedTimeRange::instants)
            .toList();
    var ranges = new ArrayDeque<RestorableRange>();
    for (var range : parts) {
      if (ranges.isEmpty() || range.first().isAfter(ranges.getLast().last())) {
        ranges.add(range);
      } else if (range.last().isAfter(ranges.getLast().last())) {
        ranges.add(new RestorableRange(ranges.removeLast().first(), range.last()));
      }
    }
    return List.copyOf(ranges);
  }

  /** The newest restorable time. */
  Optional<Instant> newest() {
    return ranges().stream().map(RestorableRange::last).reduce((older, newer) -> newer);
  }
}
