package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.internal.backup.BackupDirectory;
import io.pekkoraft.internal.common.values.BackupProgressValue;
import io.pekkoraft.internal.eventstore.Offsets;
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
 * What an archive can restore, by its newest {@link Index}. It plans each read of the archive. The
 * methods block, and throw a {@link BackupException}.
 */
public final class Catalog {
  private final Archive archive;
  private final Optional<BackupException> damagedEnd;
  private final Optional<Index> index;
  private final boolean hasBase;
  private final Consumer<Damage> onDamage;

  Catalog(Archive archive, EndSearch end) {
    this(
        archive,
        end.index().map(it -> withReturnedObjects(archive, it)),
        end.damage(),
        damage -> {});
  }

  Catalog(Archive archive, Index index) {
    this(archive, Optional.of(index), Optional.empty(), damage -> {});
  }

  private Catalog(
      Archive archive,
      Optional<Index> index,
      Optional<BackupException> damagedEnd,
      Consumer<Damage> onDamage) {
    this.archive = archive;
    this.onDamage = onDamage;
    this.index = index;
    this.damagedEnd = damagedEnd;
    this.hasBase = index.filter(it -> !it.reaches().isEmpty()).isPresent();
  }

  /** The same catalog, whose reads also tell a listener of the damage that they find. */
  Catalog reportingTo(Consumer<Damage> listener) {
    return new Catalog(archive, index, damagedEnd, listener);
  }

  /** An operator may have put back an object that the cluster has missed. */
  static Index withReturnedObjects(Archive archive, Index stored) {
    var inventory = stored.inventory();
    for (var hole : inventory.holes()) {
      if (hole.isMissingSegment()
          && Archive.damageOf(() -> archive.segment(stored.objectOf(hole.segment()))).isEmpty()) {
        inventory = inventory.without(hole);
      }
    }
    for (var base : inventory.bases()) {
      if (base.isMissing()
          && !base.isDamaged()
          && Archive.damageOf(() -> archive.base(base)).isEmpty()) {
        inventory = inventory.withMissing(base, false);
      }
    }
    return stored.with(inventory);
  }

  Archive archive() {
    return archive;
  }

  Index index() {
    return index
        .filter(it -> hasBase)
        .orElseThrow(
            () ->
                damagedEnd.orElseGet(
                    () ->
                        archive.refused(
                            "has no restorable instant. Check the location, and the archive's line"
                                + " in `pekko-raft ctl status`.")));
  }

  /** The certain instants, in ascending order. */
  public List<RestorableRange> ranges() {
    return index.map(Index::ranges).orElse(List.of());
  }

  /** Plans a restore from the newest base that suits. */
  public RollForward to(RestorePoint point) {
    if (point instanceof RestorePoint.AtTime at) {
      return toTime(at.time());
    }
    return point instanceof RestorePoint.AtOffset at ? toOffset(at.offset()) : toEnd();
  }

  private RollForward toEnd() {
    var end = index().end();
    if (damagedEnd.isPresent()) {
      onDamage.accept(
          new Damage(/* isBase= */ false, end.segment() + 1, damagedEnd.get().getMessage()));
      throw withLastGood(damagedEnd.get(), end.segment());
    }
    var reach =
        newestOf(it -> it.last().equals(end))
            .orElseThrow(
                () ->
                    withLastGood(
                        archive.damaged("no complete base backup leads to its newest writes"),
                        end.segment()));
    // After a jump of the clock, this is the last certain time, and later writes follow.
    return new RollForward(this, reach.base(), end);
  }

  private RollForward toOffset(long offset) {
    var whole = Offsets.ofWhole(offset);
    var reach =
        newestOf(it -> it.hasOffset(whole))
            .orElseThrow(
                () ->
                    archive.refused(
                        "can't restore offset "
                            + offset
                            + ". It has the offsets "
                            + offsets()
                            + ". Nothing was changed."));
    return upTo(whole, reach);
  }

  private RollForward upTo(long offset, Reach reach) {
    var segment =
        firstWhere(
            end -> end.offset() >= offset, reach.base().startSegment(), reach.last().segment());
    var stored = read(segment);
    var end = stored.index().end();
    // The time of its last write, or else one before all writes of the segment.
    long millis =
        stored.segment().stamps().stream()
            .filter(write -> write.first() <= offset)
            .map(write -> write.time().millis())
            .reduce((earlier, later) -> later)
            .or(
                () ->
                    archive
                        .indexIfSound(index().objectOf(segment - 1))
                        .map(it -> it.end().millis()))
            .orElse(end.millis());
    return new RollForward(this, reach.base(), new Point(segment, offset, millis));
  }

  private String offsets() {
    var ranges = new TreeMap<Long, Long>();
    index()
        .reaches()
        .forEach(it -> ranges.merge(it.last().offset(), it.base().offset(), Math::min));
    return ranges.entrySet().stream()
        .map(it -> it.getValue() + " to " + it.getKey())
        .collect(Collectors.joining(", "));
  }

  /** Ends with the last write whose recorded time is not later. */
  private RollForward toTime(Instant time) {
    for (var stretch : index().timeline().certain()) {
      var reach = newestOf(it -> it.partOf(stretch).filter(part -> part.has(time)).isPresent());
      if (reach.isPresent()) {
        return new RollForward(
            this, reach.get().base(), placeOf(time.toEpochMilli(), stretch, reach.get()));
      }
    }
    throw refusalOf(time);
  }

  /** Times follow the order only within the skew, so this reads the segments around the instant. */
  private Point placeOf(long millis, Timeline.Stretch stretch, Reach reach) {
    var from = Math.max(stretch.first().segment(), reach.first().segment());
    var to = Math.min(stretch.last().segment(), reach.last().segment());
    var first = firstWhere(end -> end.millis() >= millis - Timeline.SKEW_MILLIS, from, to);
    var stored = read(first);
    var lowest = Math.max(reach.base().offset(), stretch.first().offset());
    var place = new Point(first, Math.max(lowest, stored.segment().from()), millis);
    while (true) {
      var end = stored.index().end();
      for (var write : stored.segment().stamps()) {
        if (write.last() <= place.offset()) {
          continue;
        } else if (write.last() > stretch.last().offset()
            || write.time().millis() > millis + Timeline.SKEW_MILLIS) {
          return place;
        } else if (write.time().millis() <= millis) {
          place = new Point(end.segment(), write.last(), millis);
        }
      }
      var next = end.segment() + 1;
      if (next > to
          || end.millis() > millis + Timeline.MAX_COMMIT_MILLIS
          || end.millis() >= millis && Archive.damageOf(() -> read(next)).isPresent()) {
        return place;
      }
      stored = read(next);
    }
  }

  /**
   * A binary search, which returns {@code to} at the latest. It stays before a damaged segment,
   * because a restore of an earlier place does not need that one.
   */
  private long firstWhere(Predicate<Point> isReached, long from, long to) {
    var low = from;
    for (var high = to; low < high; ) {
      var middle = (low + high) / 2;
      var end = archive.indexIfSound(index().objectOf(middle)).map(Index::end);
      if (end.map(isReached::test).orElse(true)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private BackupException refusalOf(Instant time) {
    var ranges = ranges();
    var before =
        ranges.stream().map(RestorableRange::last).filter(time::isAfter).reduce((a, b) -> b);
    var after = ranges.stream().map(RestorableRange::first).filter(time::isBefore).findFirst();
    var isLost =
        index().timeline().certain().stream().anyMatch(it -> it.has(time))
            || index().inventory().holes().stream()
                .map(hole -> Instant.ofEpochMilli(hole.before().millis()))
                .anyMatch(it -> before.equals(Optional.of(it)));
    String reason;
    if (before.isEmpty() && after.isPresent()) {
      reason = "it is before the first base backup, or beyond the retention";
    } else if (isLost) {
      reason = "the archive has a gap there";
    } else if (after.isEmpty() && index().timeline().endsCertain()) {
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
            + (nearest.isEmpty() ? "" : "The nearest certain instants are " + nearest + ". ")
            + "`pekko-raft ctl --json events` shows the offset of an event, and --offset restores"
            + " each of "
            + offsets()
            + ". Nothing was changed.");
  }

  /** Passes over a base that has failed its drill, or that an operator has removed. */
  private Optional<Reach> newestOf(Predicate<Reach> suits) {
    var suitable = new ArrayList<>(index().reaches().stream().filter(suits).toList());
    Collections.reverse(suitable);
    suitable.sort(Comparator.comparing(it -> it.base().drill() == Base.Drilled.FAILED));
    return suitable.stream()
        .filter(it -> archive.has(it.base().folder() + BackupDirectory.CHECKSUMS))
        .findFirst()
        .or(() -> suitable.stream().findFirst());
  }

  Archive.Stored read(long segment) {
    try {
      return archive.segment(index().objectOf(segment));
    } catch (BackupException e) {
      throw ofSegment(e, index().generationOf(segment).claim(), segment);
    }
  }

  /** See {@link #explained}. */
  BackupException ofSegment(BackupException error, Claim claim, long segment) {
    return explained(
        error, new Damage(/* isBase= */ false, segment, error.getMessage()), claim, segment - 1);
  }

  /** See {@link #explained}. */
  BackupException ofBase(BackupException error, Base base) {
    var damage = new Damage(/* isBase= */ true, base.startSegment(), error.getMessage());
    return explained(error, damage, base.claim(), base.first().orElseThrow().segment() - 1);
  }

  /**
   * Says what an error means for the user, and reports it if it is damage.
   *
   * @param claim of the object that could not be read
   * @param lastGood the last segment that does not depend on that object
   */
  private BackupException explained(
      BackupException error, Damage damage, Claim claim, long lastGood) {
    if (error.reason() != BackupException.Reason.DAMAGED) {
      return error;
    }
    if (hasExpired(claim)) {
      return archive.refused(
          "no longer has that time, which has passed the retention meanwhile. Choose a later one."
              + " Nothing was changed.");
    }
    onDamage.accept(damage);
    return withLastGood(error, lastGood);
  }

  private boolean hasExpired(Claim claim) {
    return EndSearch.thorough(archive)
        .index()
        .filter(newest -> claim.generation() < newest.inventory().expired().below())
        .isPresent();
  }

  private BackupException withLastGood(BackupException error, long segment) {
    var good =
        Optional.of(segment)
            .filter(it -> it >= index().firstSegment())
            .flatMap(it -> archive.indexIfSound(index().objectOf(it)))
            .flatMap(Index::newest)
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

  /** Reads each base, and the segments from it to the next. Returns what can be restored then. */
  public List<RestorableRange> verify(Consumer<BackupProgress> progress) {
    var reaches = index().reaches();
    var done = new AtomicLong();
    var expired = new ArrayList<Base>();
    for (var number = 0; number < reaches.size(); number++) {
      var reach = reaches.get(number);

      var share = (double) number / reaches.size();
      try {
        var steps = new RollForward(this, reach.base(), index().handoverOf(reach));
        var before = done.get();
        var total = (double) reaches.size() * (steps.base().info().bytes() + steps.bytes());
        LongConsumer read =
            bytes ->
                progress.accept(
                    new BackupProgressValue(
                        done.addAndGet(bytes), share + (done.get() - before) / total));
        steps.verifyBase(read);
        while (steps.applyNext((group, changes) -> {}, read)) {}
      } catch (BackupException e) {
        if (!hasExpired(reach.base().claim())) {
          throw e;
        }
        expired.add(reach.base());
      }
    }
    if (expired.isEmpty()) {
      toEnd();
    }
    progress.accept(new BackupProgressValue(done.get(), 1));
    return expired.isEmpty() ? ranges() : archive.catalog().ranges();
  }
}
