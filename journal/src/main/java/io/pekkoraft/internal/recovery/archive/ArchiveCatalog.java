package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonInclude;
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
 * The table of contents of the whole archive (the continuous backup) at the time when one segment
 * was written. A segment is an object (a file in the archive) that contains the writes of a few
 * seconds. The catalog lists the {@linkplain ArchiveGeneration archive generations} (the periods in
 * which one node, the archiver, wrote the archive), the base backups (full backups), the gaps
 * (places where writes are missing), and the time ranges in which the cluster's clock was trusted,
 * that is, considered correct.
 *
 * <p>A single catalog file would have to be overwritten after every upload, possibly by two
 * archiving nodes at once. Instead, each segment starts with its own catalog, and the catalog of
 * the newest segment is authoritative. The catalog stays small because it does not list the
 * segments. Segments are numbered consecutively across the whole archive, and their object names
 * are derived from their numbers. For example, if archive generation 3 starts at segment 101, then
 * segment 142 is {@code generation-3/ID/segment-42}, where {@code ID} is a random ID that is new
 * for each generation.
 *
 * @param format the version of the library's storage formats that was active when the segment was
 *     written
 * @param overrides the number of times that an operator has overridden the {@link OwnershipCheck},
 *     which verifies that the archive belongs to this cluster; see {@link SegmentId}
 * @param end the end of the archive. It consists of three values: the number of this catalog's
 *     segment, the offset (the position in the order of all writes to the event store) up to which
 *     writes are archived, and a time, which is normally the end of the last range in {@code times}
 * @param positions for each event group (a Raft group of the event store), the last batch of writes
 *     that is completely archived
 * @param bytes the total compressed size of all segments so far, including the segments that have
 *     expired because they were older than the retention period
 * @param elapsedMillis the clock that measures the retention period and the intervals of some
 *     periodic tasks. It is the sum of the {@link ElapsedTime} that all archivers have measured,
 *     and does not advance while no node is running
 * @param generations the archive generations that have segments and have not expired, oldest first.
 *     The list is empty only before the first segment
 * @param times the time ranges in which the timestamps of writes are reliable enough for a restore
 * @param inventory the base backups, the gaps, and the state of the {@link BackgroundTasks}
 * @param eraseWithinMillis the cluster's {@code event-store.erase-within}, which a standby adopts.
 *     Empty in a segment of version 0.4.0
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
    ArchiveInventory inventory,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> eraseWithinMillis) {

  /**
   * The start of an archive generation. The generation contains the segments from number {@code
   * firstSegment} up to the start of the next generation.
   */
  record GenerationStart(@JsonProperty("claim") ArchiveGeneration generation, long firstSegment) {}

  /**
   * Returns the initial catalog of a new archive. This catalog is never stored; the catalog of the
   * first segment is derived from it.
   */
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
        ArchiveInventory.EMPTY,
        Optional.empty());
  }

  /**
   * Computes a cluster ID from the IDs of the event groups. Group IDs are random, so independently
   * created clusters have different IDs. A group gets a new ID when it is restored from a backup or
   * recovered after the loss of its quorum, so the cluster then counts as a different cluster.
   */
  static long clusterIdOf(List<BatchPosition> positions) {
    return positions.stream().mapToLong(BatchPosition::group).sum();
  }

  long clusterId() {
    return clusterIdOf(positions);
  }

  /**
   * Returns the layout of the archived cluster's event groups, which has one group for each element
   * of {@link #positions}.
   */
  GroupLayout groups() {
    return new GroupLayout(positions.size());
  }

  long firstSegment() {
    return generations.get(0).firstSegment();
  }

  /** Returns the ID of the segment that contains this catalog. */
  SegmentId segmentId() {
    var last = generationOf(end.segment());
    return new SegmentId(
        overrides, end.segment(), last.generation(), end.segment() - last.firstSegment() + 1);
  }

  /** Returns the archive generation of the segment that contains this catalog. */
  ArchiveGeneration generation() {
    return generationOf(end.segment()).generation();
  }

  /**
   * Returns true if this catalog's segment is older than the given segment, in the order that
   * {@link SegmentId} defines.
   */
  boolean precedes(SegmentId segmentId) {
    return overrides != segmentId.overrides()
        ? overrides < segmentId.overrides()
        : end.segment() < segmentId.segment();
  }

  /** Returns the object name of the segment with the given archive-wide number. */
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
        format,
        count,
        end,
        positions,
        bytes,
        elapsedMillis,
        generations,
        times,
        inventory,
        eraseWithinMillis);
  }

  ArchiveCatalog with(ArchiveInventory changed) {
    return new ArchiveCatalog(
        format,
        overrides,
        end,
        positions,
        bytes,
        elapsedMillis,
        generations,
        times,
        changed,
        eraseWithinMillis);
  }

  /**
   * Returns a copy of this catalog with a permanent gap after its segment. The gap records that
   * writes are missing after the segment. In contrast, a gap that is caused by an unreadable
   * segment disappears if an operator puts that segment back.
   */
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
   * Returns true if the next segment does not have to continue this catalog's segment, because the
   * archive is new or ends with a permanent gap.
   */
  boolean startsNewChain() {
    return end.segment() == 0
        || inventory.gaps().contains(ArchiveInventory.Gap.permanentAfter(end));
  }

  /**
   * Computes the catalog of the next segment. Expired archive generations and their time ranges are
   * omitted.
   *
   * @param size the compressed size of the next segment in bytes
   * @param newTimes the trusted time ranges, including the times of the next segment
   * @param passedMillis the {@link ElapsedTime} since this catalog was created
   */
  ArchiveCatalog after(
      ArchiveGeneration generation,
      int newFormat,
      ArchivePeriods periods,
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
        inventory.afterSegment(newEnd, elapsed),
        Optional.of(periods.eraseWithinMillis()));
  }

  /**
   * Returns the {@link BackupChain} (a base backup and the unbroken sequence of segments after it)
   * of each usable base backup, oldest first.
   */
  List<BackupChain> chains() {
    return inventory.bases().stream()
        .flatMap(base -> inventory.chainOf(base, end).stream())
        .toList();
  }

  /**
   * Returns the position at which the chain after {@code chain} starts, or the end of {@code chain}
   * if that is earlier or no other chain follows. Chains overlap, so a verification reads each
   * chain only up to this position to avoid reading segments repeatedly.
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
   * Returns the newest chain that reaches the end of the archive. The result is empty if there is
   * no such chain, for example after a gap until the next base backup is complete.
   */
  Optional<BackupChain> currentChain() {
    return chains().stream().filter(it -> it.last().equals(end)).reduce((older, newer) -> newer);
  }

  /**
   * Returns the time ranges that can be restored, in ascending order. A time can be restored if it
   * is {@linkplain TrustedTimes#trusted trusted} (considered correct) and a {@link BackupChain}
   * covers it.
   */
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

  /** Returns the latest time that can be restored, or empty if no time can be restored. */
  Optional<Instant> newest() {
    return ranges().stream().map(RestorableRange::last).reduce((older, newer) -> newer);
  }
}
