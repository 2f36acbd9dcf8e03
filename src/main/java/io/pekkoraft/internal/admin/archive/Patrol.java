package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.backup.BackupException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the objects which the index offers still exist, and withdraws what depends on a lost
 * one. A new base then follows, if it is needed. It deletes nothing. Not thread-safe.
 */
final class Patrol {
  private static final Logger LOG = LoggerFactory.getLogger(Patrol.class);

  /** It lists an object for each round of the retention time, so it runs rarely. */
  static final Duration INTERVAL = Duration.ofMinutes(10);

  private final Archive archive;
  private final Archiver archiver;
  private final LongSupplier nanoTime;
  private long dueNanos;

  Patrol(Archive archive, Archiver archiver, LongSupplier nanoTime) {
    this.archive = archive;
    this.archiver = archiver;
    this.nanoTime = nanoTime;
    this.dueNanos = nanoTime.getAsLong();
  }

  void runIfDue(Index stored) {
    if (nanoTime.getAsLong() - dueNanos < 0) {
      return;
    }
    var index = Catalog.withReturnedSegments(archive, stored);
    for (var hole : stored.inventory().holes()) {
      if (!index.inventory().holes().contains(hole)) {
        archiver.update(index.mark().claim(), inventory -> inventory.without(hole));
      }
    }
    var checkedTo = 0L;
    for (var reach : index.reaches()) {
      checkBase(index, reach.base(), () -> archive.base(reach.base()));
      var from = Math.max(checkedTo + 1, reach.base().startSegment());
      var missing = firstMissing(index, from, reach.last().segment());
      missing.ifPresent(segment -> checkSegment(index, segment));
      checkedTo = missing.orElse(reach.last().segment() + 1) - 1;
    }
    dueNanos = nanoTime.getAsLong() + INTERVAL.toNanos();
  }

  /** Asks by name for what the listing lacks. */
  private OptionalLong firstMissing(Index index, long from, long to) {
    var folder = "";
    Set<String> listed = Set.of();
    for (var segment = from; segment <= to; segment++) {
      var claim = index.generationOf(segment).claim();
      if (!claim.folder().equals(folder)) {
        folder = claim.folder();
        listed = archive.store().list(folder).keySet();
      }
      var object = index.objectOf(segment);
      if (!listed.contains(object) && !archive.has(object)) {
        return OptionalLong.of(segment);
      }
    }
    return OptionalLong.empty();
  }

  /** Returns whether the base is sound. */
  boolean checkBase(Index index, Base base, Runnable read) {
    return check(index, read, inventory -> inventory.without(base));
  }

  private void checkSegment(Index index, long segment) {
    check(index, () -> archive.segment(index.objectOf(segment)), holeAt(index, segment, true));
  }

  /**
   * Returns whether a segment is sound, and continues those before it.
   *
   * @param read applies it
   */
  boolean checkStep(Index index, long segment, Runnable read) {
    var isMissing = Archive.damageOf(() -> archive.segment(index.objectOf(segment))).isPresent();
    return check(index, read, holeAt(index, segment, isMissing));
  }

  private UnaryOperator<Inventory> holeAt(Index index, long segment, boolean isMissing) {
    return inventory -> inventory.with(new Inventory.Hole(endBefore(index, segment), isMissing));
  }

  private Point endBefore(Index index, long segment) {
    for (var before = segment - 1; before >= index.firstSegment(); before--) {
      var end = archive.indexIfSound(index.objectOf(before)).map(Index::end);
      if (end.isPresent()) {
        return new Point(segment - 1, end.get().offset(), end.get().millis());
      }
    }
    return new Point(segment - 1, 0, 0);
  }

  /** While a mount is away, all objects are missing. So damage must show twice, around a claim. */
  private boolean check(Index index, Runnable read, UnaryOperator<Inventory> withdrawal) {
    var claim = index.mark().claim();
    if (Archive.damageOf(read).isEmpty()) {
      return true;
    } else if (!archive.has(claim)) {
      throw new CancellationException("The archive has vanished.");
    }
    var damage = Archive.damageOf(read).map(BackupException::getMessage);
    if (damage.isPresent()) {
      LOG.error("{}", damage.get());
      var loss = new Inventory.Loss(damage.get(), index.elapsedMillis());
      archiver.update(claim, inventory -> withdrawal.apply(inventory).with(loss));
    }
    return damage.isEmpty();
  }
}
