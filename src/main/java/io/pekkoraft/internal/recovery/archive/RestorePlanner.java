package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.internal.core.common.values.BackupProgressValue;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.store.Offsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plans a restore: for a time or an offset, it chooses the base backup and the last write, and
 * returns the {@link RollForward} that reads them. If that is impossible, its error says why, and
 * what can be restored instead. It needs only the archive, and no running cluster.
 *
 * <p>Example, for 14:05:00: it finds the {@link TrustedTimeRange} with that time, and the newest
 * {@link BackupChain} that covers it. A binary search over a week's 120 000 segments reads 17
 * catalogs to find the segment of 14:04:59. From there, it reads the writes to find the last one
 * whose timestamp is at most 14:05:00.
 *
 * <p>It keeps the catalog that was the newest at its creation. The methods block, and throw a
 * {@link BackupException}.
 */
public final class RestorePlanner {
  private final Archive archive;

  /** Present if a segment after that of the catalog exists, but can't be read. */
  private final Optional<BackupException> damagedEnd;

  /** The newest catalog that can be read; empty if the location has none. */
  private final Optional<ArchiveCatalog> catalog;

  /** Whether the catalog has a usable base backup, without which nothing can be restored. */
  private final boolean hasBase;

  private final Consumer<ArchiveDamage> onDamage;

  RestorePlanner(Archive archive, NewestSegment end) {
    this(
        archive,
        end.catalog().map(it -> withRepairedObjects(archive, it)),
        end.damage(),
        damage -> {});
  }

  RestorePlanner(Archive archive, ArchiveCatalog catalog) {
    this(archive, Optional.of(catalog), Optional.empty(), damage -> {});
  }

  private RestorePlanner(
      Archive archive,
      Optional<ArchiveCatalog> catalog,
      Optional<BackupException> damagedEnd,
      Consumer<ArchiveDamage> onDamage) {
    this.archive = archive;
    this.onDamage = onDamage;
    this.catalog = catalog;
    this.damagedEnd = damagedEnd;
    this.hasBase = catalog.filter(it -> !it.chains().isEmpty()).isPresent();
  }

  /** The same planner, whose reads also tell a listener of the damage that they find. */
  public RestorePlanner reportingTo(Consumer<ArchiveDamage> listener) {
    return new RestorePlanner(archive, catalog, damagedEnd, listener);
  }

  /**
   * Looks for the objects that a catalog records as lost, because an operator may have put them
   * back, and returns a catalog that uses them again.
   */
  static ArchiveCatalog withRepairedObjects(Archive archive, ArchiveCatalog stored) {
    var inventory = stored.inventory();
    for (var gap : inventory.gaps()) {
      if (gap.isMissingSegment() && archive.hasIntactSegment(stored.objectOf(gap.segment()))) {
        inventory = inventory.without(gap);
      }
    }
    for (var base : inventory.bases()) {
      if (base.isMissing() && !base.isDamaged() && archive.hasAllFilesOf(base)) {
        inventory = inventory.withMissing(base, false);
      }
    }
    return stored.with(inventory);
  }

  Archive archive() {
    return archive;
  }

  /** Whether the location has a segment, be it damaged. If not, it may be no archive at all. */
  boolean hasSegments() {
    return catalog.isPresent() || damagedEnd.isPresent();
  }

  /** Whether the catalog has a usable base backup. */
  boolean hasBase() {
    return hasBase;
  }

  /** Throws unless something can be restored. */
  ArchiveCatalog catalog() {
    return catalog
        .filter(it -> hasBase)
        .orElseThrow(
            () ->
                damagedEnd.orElseGet(
                    () ->
                        archive.refused(
                            "has no restorable instant. Check the location, and the archive's line"
                                + " in `pekko-raft ctl status`.")));
  }

  /** The times that can be restored, in ascending order. */
  public List<RestorableRange> ranges() {
    return catalog.map(ArchiveCatalog::ranges).orElse(List.of());
  }

  /** Plans a restore from the newest base backup that leads to the point. */
  public RollForward to(RestorePoint point) {
    if (point instanceof RestorePoint.AtTime at) {
      return toTime(at.time());
    }
    return point instanceof RestorePoint.AtOffset at ? toOffset(at.offset()) : toEnd();
  }

  /**
   * Whether {@code ctl erase} may have removed data that existed at a time. That command waits
   * until its deletions are archived, so its note names no segment before them. A missing or
   * corrupt note counts as an erasure.
   */
  public boolean mayHaveErasedSince(Instant time) {
    var segment = toTime(time).end().segment();
    return OperatorNotes.ofErasures(archive)
        .newest()
        .map(note -> note.segmentAtMost() >= segment)
        .orElse(true);
  }

  private RollForward toEnd() {
    var end = catalog().end();
    if (damagedEnd.isPresent()) {
      onDamage.accept(
          new ArchiveDamage(/* isBase= */ false, end.segment() + 1, damagedEnd.get().getMessage()));
      throw withLastGood(damagedEnd.get(), end.segment());
    }
    var chain =
        newestOf(it -> it.last().equals(end))
            .orElseThrow(
                () ->
                    withLastGood(
                        archive.damaged("no complete base backup leads to its newest writes"),
                        end.segment()));
    // After a jump of the clock, the restore reports the last trusted time, but has all writes.
    return new RollForward(this, chain.base(), end);
  }

  private RollForward toOffset(long offset) {
    var whole = Offsets.ofWhole(offset);
    var chain =
        newestOf(it -> it.hasOffset(whole))
            .orElseThrow(
                () ->
                    archive.refused(
                        "can't restore offset "
                            + offset
                            + ". It has the offsets "
                            + offsets()
                            + ". Nothing was changed."));
    return upTo(whole, chain);
  }

  private RollForward upTo(long offset, BackupChain chain) {
    var segment =
        firstWhere(
            end -> end.offset() >= offset, chain.base().startSegment(), chain.last().segment());
    var stored = read(segment);
    var end = stored.catalog().end();
    // The restore reports the time of its last write. If it takes no write from this segment, it
    // reports the end of the previous segment.
    long millis =
        stored.segment().writeMarkers().stream()
            .filter(write -> write.first() <= offset)
            .map(write -> write.time().millis())
            .reduce((earlier, later) -> later)
            .or(
                () ->
                    archive
                        .catalogIfIntact(catalog().objectOf(segment - 1))
                        .map(it -> it.end().millis()))
            .orElse(end.millis());
    return new RollForward(this, chain.base(), new ArchivePosition(segment, offset, millis));
  }

  /** The restorable offsets, for an error message. */
  private String offsets() {
    var ranges = new TreeMap<Long, Long>();
    catalog()
        .chains()
        .forEach(it -> ranges.merge(it.last().offset(), it.base().offset(), Math::min));
    return ranges.entrySet().stream()
        .map(it -> it.getValue() + " to " + it.getKey())
        .collect(Collectors.joining(", "));
  }

  private RollForward toTime(Instant time) {
    for (var range : catalog().times().trusted()) {
      var chain = newestOf(it -> it.partOf(range).filter(part -> part.contains(time)).isPresent());
      if (chain.isPresent()) {
        return new RollForward(
            this, chain.get().base(), positionOf(time.toEpochMilli(), range, chain.get()));
      }
    }
    throw refusalOf(time);
  }

  /**
   * Finds the last write whose timestamp is at most {@code millis}. Timestamps come from several
   * nodes, and follow the order of the offsets only within the clock skew. So the search starts
   * that much earlier, and ends at a write that is that much later.
   */
  private ArchivePosition positionOf(long millis, TrustedTimeRange range, BackupChain chain) {
    var from = Math.max(range.first().segment(), chain.first().segment());
    var to = Math.min(range.last().segment(), chain.last().segment());
    var first = firstWhere(end -> end.millis() >= millis - TrustedTimes.SKEW_MILLIS, from, to);
    var stored = read(first);
    var lowest = Math.max(chain.base().offset(), range.first().offset());
    var position = new ArchivePosition(first, Math.max(lowest, stored.segment().from()), millis);
    while (true) {
      var end = stored.catalog().end();
      for (var write : stored.segment().writeMarkers()) {
        if (write.last() <= position.offset()) {
          continue;
        } else if (write.last() > range.last().offset()
            || write.time().millis() > millis + TrustedTimes.SKEW_MILLIS) {
          return position;
        } else if (write.time().millis() <= millis) {
          position = new ArchivePosition(end.segment(), write.last(), millis);
        }
      }
      // A slow commit may be in a later segment. Damage there must not prevent this restore.
      var next = end.segment() + 1;
      if (next > to
          || end.millis() > millis + TrustedTimes.MAX_COMMIT_MILLIS
          || end.millis() >= millis && Archive.damageOf(() -> read(next)).isPresent()) {
        return position;
      }
      stored = read(next);
    }
  }

  /**
   * Finds the first segment whose end meets a condition, by binary search; {@code to} if none does.
   * A damaged segment counts as a match, so that it does not prevent the restore of an earlier
   * time.
   */
  private long firstWhere(Predicate<ArchivePosition> isReached, long from, long to) {
    var low = from;
    for (var high = to; low < high; ) {
      var middle = (low + high) / 2;
      var end = archive.catalogIfIntact(catalog().objectOf(middle)).map(ArchiveCatalog::end);
      if (end.map(isReached::test).orElse(true)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** Explains why a time can't be restored, and names the nearest ones that can. */
  private BackupException refusalOf(Instant time) {
    var ranges = ranges();
    var before =
        ranges.stream().map(RestorableRange::last).filter(time::isAfter).reduce((a, b) -> b);
    var after = ranges.stream().map(RestorableRange::first).filter(time::isBefore).findFirst();
    var isLost =
        catalog().times().trusted().stream().anyMatch(it -> it.contains(time))
            || catalog().inventory().gaps().stream()
                .map(gap -> Instant.ofEpochMilli(gap.before().millis()))
                .anyMatch(it -> before.equals(Optional.of(it)));
    String reason;
    if (before.isEmpty() && after.isPresent()) {
      reason = "it is before the first base backup, or beyond the retention";
    } else if (isLost) {
      reason = "the archive has a gap there";
    } else if (after.isEmpty() && catalog().times().isNewestTrusted()) {
      reason = "it is not archived yet";
    } else {
      reason = "that time is uncertain, because a clock was wrong, or no node was running";
    }
    var nearest = Stream.concat(before.stream(), after.stream()).map(Instant::toString).toList();
    return archive.refused(
        "can't restore "
            + time
            + ": "
            + reason
            + ". "
            + (nearest.isEmpty() ? "" : "The nearest restorable instants are " + nearest + ". ")
            + "`pekko-raft ctl --json events` shows the offset of an event, and `backup restore"
            + " --offset` restores each of "
            + offsets()
            + ". Nothing was changed.");
  }

  /**
   * The newest chain that suits. A chain whose base backup has failed its drill, or was removed by
   * an operator, is only the last choice.
   */
  Optional<BackupChain> newestOf(Predicate<BackupChain> suits) {
    var suitable = new ArrayList<>(catalog().chains().stream().filter(suits).toList());
    Collections.reverse(suitable);
    suitable.sort(Comparator.comparing(it -> it.base().drill() == BaseBackup.DrillResult.FAILED));
    return suitable.stream()
        .filter(it -> archive.has(it.base().folder() + BackupDirectory.CHECKSUMS))
        .findFirst()
        .or(() -> suitable.stream().findFirst());
  }

  Archive.StoredSegment read(long segment) {
    try {
      return archive.segment(catalog().objectOf(segment));
    } catch (BackupException e) {
      throw ofSegment(e, catalog().generationOf(segment).generation(), segment);
    }
  }

  /** See {@link #explained}. */
  BackupException ofSegment(BackupException error, ArchiveGeneration generation, long segment) {
    return explained(
        error,
        new ArchiveDamage(/* isBase= */ false, segment, error.getMessage()),
        generation,
        segment - 1);
  }

  /** See {@link #explained}. */
  BackupException ofBase(BackupException error, BaseBackup base) {
    var damage = new ArchiveDamage(/* isBase= */ true, base.startSegment(), error.getMessage());
    return explained(error, damage, base.generation(), base.first().orElseThrow().segment() - 1);
  }

  /**
   * Explains a failed read to the operator. The object may merely have expired during the restore.
   * Otherwise the damage is reported, and the error names the last time that does not need the
   * object.
   *
   * @param generation the generation of the object
   * @param lastGood the last segment that can be restored without it
   */
  private BackupException explained(
      BackupException error, ArchiveDamage damage, ArchiveGeneration generation, long lastGood) {
    if (error.reason() != BackupException.Reason.DAMAGED) {
      return error;
    }
    if (hasExpired(generation)) {
      return archive.refused(
          "no longer has that time, which has passed the retention meanwhile. Choose a later one."
              + " Nothing was changed.");
    }
    onDamage.accept(damage);
    return withLastGood(error, lastGood);
  }

  private boolean hasExpired(ArchiveGeneration generation) {
    return NewestSegment.search(archive)
        .catalog()
        .filter(newest -> generation.number() < newest.inventory().expired().below())
        .isPresent();
  }

  private BackupException withLastGood(BackupException error, long segment) {
    var good =
        Optional.of(segment)
            .filter(it -> it >= catalog().firstSegment())
            .flatMap(it -> archive.catalogIfIntact(catalog().objectOf(it)))
            .flatMap(ArchiveCatalog::newest)
            .filter(time -> ranges().stream().anyMatch(range -> range.contains(time)));
    return new BackupException(
        error.reason(),
        error.getMessage()
            + good.map(
                    time ->
                        " The last good instant before the damage is "
                            + time
                            + ": restore it with --time.")
                .orElse(" No earlier instant can be restored.")
            + " Nothing was changed.");
  }

  /**
   * Reads and checks each base backup, and the segments from it to the next. Returns the times that
   * can be restored. Objects that expire meanwhile are no error.
   */
  public List<RestorableRange> verify(Consumer<BackupProgress> progress) {
    var chains = catalog().chains();
    var done = new AtomicLong();
    var expired = new ArrayList<BaseBackup>();
    for (var number = 0; number < chains.size(); number++) {
      var chain = chains.get(number);

      var share = (double) number / chains.size();
      try {
        var rollForward = new RollForward(this, chain.base(), catalog().startOfNextChain(chain));
        var before = done.get();
        var total =
            (double) chains.size() * (rollForward.base().info().bytes() + rollForward.bytes());
        LongConsumer read =
            bytes ->
                progress.accept(
                    new BackupProgressValue(
                        done.addAndGet(bytes), share + (done.get() - before) / total));
        rollForward.verifyBase(read);
        while (rollForward.verifyNext(read)) {}
      } catch (BackupException e) {
        if (!hasExpired(chain.base().generation())) {
          throw e;
        }
        expired.add(chain.base());
      }
    }
    for (var start : catalog().generations()) {
      var damage = Archive.damageOf(() -> new ArchivedMachines(archive).verify(start.generation()));
      if (damage.isPresent() && !hasExpired(start.generation())) {
        throw damage.get();
      }
    }
    if (expired.isEmpty()) {
      toEnd();
    }
    progress.accept(new BackupProgressValue(done.get(), 1));
    return expired.isEmpty() ? ranges() : archive.planner().ranges();
  }
}
