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
 * Plans a restore from the backup archive. For a given time or offset (a position in the order of
 * all writes to the event store), it chooses the base backup (a full backup) and the last write to
 * restore, and returns a {@link RollForward} that reads the backup and the following segments. If
 * the restore is impossible, the error explains why, and what can be restored instead. The planner
 * needs only the archive, not a running cluster.
 *
 * <p>A segment is a numbered object (a file in the archive) with a range of writes. Each segment
 * starts with an {@link ArchiveCatalog}, the archive's table of contents as of that segment. A
 * {@link BackupChain} is a base backup with the unbroken sequence of segments after it. A base
 * backup is <em>usable</em> if the catalog has a chain for it. A {@link TrustedTimeRange} is a
 * period in which the cluster's clocks did not jump, so that the timestamps of its writes are
 * reliable. Old objects <em>expire</em>, which means that {@link ArchiveExpiry} deletes them after
 * the retention period.
 *
 * <p>For example, to restore to 14:05:00, the planner finds the trusted range that contains this
 * time, and the newest chain that covers the time. A binary search over one week's 120,000 segments
 * reads 17 catalogs to find the segment for 14:04:59 (one second earlier, to allow for clock skew).
 * From there, the planner scans the writes for the last write whose timestamp is at most 14:05:00.
 *
 * <p>A planner keeps using the catalog with which it was created. The methods block, and throw a
 * {@link BackupException} on failure.
 */
public final class RestorePlanner {
  private final Archive archive;

  /**
   * The read error, if a segment newer than the segment of {@link #catalog} exists but cannot be
   * read.
   */
  private final Optional<BackupException> damagedEnd;

  /** The catalog of the newest readable segment; empty if the archive has no readable segment. */
  private final Optional<ArchiveCatalog> catalog;

  /**
   * True if the catalog lists a usable base backup. Nothing can be restored without a base backup.
   */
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

  /**
   * Returns a copy of this planner that normally notifies {@code listener} when a segment or base
   * backup that it needs is missing or corrupt.
   */
  public RestorePlanner reportingTo(Consumer<ArchiveDamage> listener) {
    return new RestorePlanner(archive, catalog, damagedEnd, listener);
  }

  /**
   * Checks whether an operator has put back any of the objects that a catalog records as missing,
   * and returns a copy of the catalog in which these objects are normally usable again.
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

  /**
   * Returns true if at least one segment, even a corrupt segment, was found at the archive's
   * storage location. Otherwise, the location may not be an archive at all.
   */
  boolean hasSegments() {
    return catalog.isPresent() || damagedEnd.isPresent();
  }

  /** Returns true if the catalog lists a usable base backup. */
  boolean hasBase() {
    return hasBase;
  }

  /**
   * Returns the catalog on which this planner is based.
   *
   * @throws BackupException if nothing can be restored, because there is no readable segment or no
   *     usable base backup
   */
  ArchiveCatalog catalog() {
    return catalog
        .filter(it -> hasBase)
        .orElseThrow(() ->
            damagedEnd.orElseGet(() ->
                archive.refused(
                    "has no restorable instant. Check the location, and the archive's line"
                        + " in `pekko-raft ctl status`.")));
  }

  /** Returns the time ranges that can be restored, in ascending order. */
  public List<RestorableRange> ranges() {
    return catalog.map(ArchiveCatalog::ranges).orElse(List.of());
  }

  /**
   * Plans a restore to {@code point}, starting from the newest suitable base backup from which that
   * point can be reached.
   */
  public RollForward to(RestorePoint point) {
    if (point instanceof RestorePoint.AtTime at) {
      return toTime(at.time());
    }
    return point instanceof RestorePoint.AtOffset at ? toOffset(at.offset()) : toEnd();
  }

  /**
   * Returns true if {@code ctl erase}, which physically removes deleted data from the files of the
   * nodes, may have removed data that existed at {@code time}.
   *
   * <p>The command first waits until the deletions are archived. It then writes a note to the
   * archive (see {@link OperatorNotes}) with the number of the newest segment. The erased data was
   * therefore deleted in that segment or earlier. If {@code time} falls into a later segment, the
   * data no longer existed at that time. If there is no note, or the newest note is corrupt, the
   * result is true.
   */
  public boolean mayHaveErasedSince(Instant time) {
    var segment = toTime(time).end().segment();
    var notes = OperatorNotes.ofErasures(archive);
    var newest = archive.store().cachesAbsentNames() ? notes.confirmNewest() : notes.newest();
    return newest.map(note -> note.segmentAtMost() >= segment).orElse(true);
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
            .orElseThrow(() ->
                withLastGood(
                    archive.damaged(
                        "there is no complete base backup from which its newest writes can be"
                            + " restored"),
                    end.segment()));
    // The restore includes all writes, and reports the time of `end`. That time is normally the end
    // of the last trusted range. If the cluster's clocks have jumped since, the newest writes may
    // be later than the reported time.
    return new RollForward(this, chain.base(), end);
  }

  private RollForward toOffset(long offset) {
    var whole = Offsets.ofWhole(offset);
    var chain =
        newestOf(it -> it.hasOffset(whole))
            .orElseThrow(() ->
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
    // Use the time of the last restored write as the time of the restore. If no write of this
    // segment is restored, use the time at the end of the previous segment, if that is readable.
    long millis =
        stored.segment().writeMarkers().stream()
            .filter(write -> write.first() <= offset)
            .map(write -> write.time().millis())
            .reduce((earlier, later) -> later)
            .or(() ->
                archive
                    .catalogIfIntact(catalog().objectOf(segment - 1))
                    .map(it -> it.end().millis()))
            .orElse(end.millis());
    return new RollForward(this, chain.base(), new ArchivePosition(segment, offset, millis));
  }

  /** Formats the ranges of restorable offsets for an error message. */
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
   * Returns the position of the last write whose timestamp is at most {@code millis}.
   *
   * <p>Timestamps come from several nodes, so their order can differ from the order of the offsets.
   * To allow for the clock skew, the search starts at {@code millis} minus the skew, and stops at a
   * write whose timestamp is later than {@code millis} plus the skew.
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
      // Continue with the next segment. A write receives its timestamp before it commits, so the
      // next segment may contain a slow write with a timestamp before the target time. If the next
      // segment is missing or corrupt, the restore normally fails. But if the current segment ends
      // at or after the target time, the position found so far is used.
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
   * Returns the number of the first segment from {@code from} to {@code to} whose end position
   * satisfies {@code isReached}, or {@code to} if there is no such segment. The method uses a
   * binary search. A segment that is missing or has a corrupt catalog counts as a match, so that it
   * does not prevent a restore to an earlier time.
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

  /**
   * Returns an error that explains why {@code time} cannot be restored, and names the nearest times
   * that can be restored.
   */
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
            + " --offset` can restore any of the offsets "
            + offsets()
            + ". Nothing was changed.");
  }

  /**
   * Returns the newest backup chain that satisfies {@code suits}. A chain is chosen only as a last
   * resort if its base backup has failed a restore drill (a test restore), or if that backup's
   * checksum file is missing.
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

  /**
   * Returns the error to report to the operator when reading a segment has failed. See {@link
   * #explained}.
   */
  BackupException ofSegment(BackupException error, ArchiveGeneration generation, long segment) {
    return explained(
        error,
        new ArchiveDamage(/* isBase= */ false, segment, error.getMessage()),
        generation,
        segment - 1);
  }

  /**
   * Returns the error to report to the operator when reading a base backup has failed. See {@link
   * #explained}.
   */
  BackupException ofBase(BackupException error, BaseBackup base) {
    var damage = new ArchiveDamage(/* isBase= */ true, base.startSegment(), error.getMessage());
    return explained(error, damage, base.generation(), base.first().orElseThrow().segment() - 1);
  }

  /**
   * Turns the error for a missing or corrupt object into an error that helps the operator. Other
   * errors are returned unchanged.
   *
   * <p>If the object has expired during the restore, the result says so. Otherwise, this method
   * reports the damage to the listener, and the result normally names the last restorable time
   * before the damage, if there is one.
   *
   * @param generation the archive generation that contains the object. A generation is a folder
   *     with the objects that one node wrote in one period, and expires as a whole
   * @param lastGood the segment whose catalog provides the last restorable time before the damage
   */
  private BackupException explained(
      BackupException error, ArchiveDamage damage, ArchiveGeneration generation, long lastGood) {
    if (error.reason() != BackupException.Reason.DAMAGED) {
      return error;
    }
    if (hasExpired(generation)) {
      return archive.refused(
          "can no longer restore the requested time, because that time has passed the retention"
              + " period while this command was running. Choose a later time. Nothing was"
              + " changed.");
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
            + good.map(time ->
                    " The last good instant before the damage is "
                        + time
                        + ": restore it with --time.")
                .orElse(" No earlier instant can be restored.")
            + " Nothing was changed.",
        error);
  }

  /**
   * Verifies the archive: reads and checks each usable base backup, the segments between that
   * backup and the next, and the snapshots of the machine groups (the groups of {@code
   * ClusterRaft}). Objects that expire during the verification do not cause an error.
   *
   * @return the time ranges that can be restored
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
      new ErasureRecords(archive).verifyAfter(chains.getFirst().base().offset());
    }
    progress.accept(new BackupProgressValue(done.get(), 1));
    return expired.isEmpty() ? ranges() : archive.planner().ranges();
  }
}
