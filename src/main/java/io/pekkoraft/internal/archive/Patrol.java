package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the objects which the index offers still exist, and withdraws what depends on a lost
 * one. A new base then follows. It deletes nothing. Not thread-safe.
 */
final class Patrol {
  private static final Logger LOG = LoggerFactory.getLogger(Patrol.class);

  /** It lists an object for each round of the retention time, so it runs rarely. */
  static final Duration INTERVAL = Duration.ofMinutes(10);

  /** The index alone has more. */
  private static final int MIN_SEGMENT_BYTES = 128;

  private final Archive archive;
  private final Archiver archiver;
  private final LongSupplier nanoTime;

  /** Of the segments of each generation; 0 for one that no patrol has seen. */
  private final Map<Claim, int[]> sizes = new HashMap<>();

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
    var index = Catalog.withReturnedObjects(archive, stored);
    for (var hole : stored.inventory().holes()) {
      if (!index.inventory().holes().contains(hole)) {
        archiver.update(index.mark().claim(), inventory -> inventory.without(hole));
      }
    }
    for (var base : stored.inventory().bases()) {
      if (!index.inventory().bases().contains(base)) {
        archiver.update(index.mark().claim(), inventory -> inventory.withMissing(base, false));
      }
    }
    sizes.keySet().removeIf(claim -> claim.generation() < index.inventory().expired().below());
    var checkedTo = 0L;
    for (var reach : index.reaches()) {
      var base = reach.base();
      check(index, () -> archive.base(base), () -> inventory -> inventory.withMissing(base, true));
      checkedTo =
          checkSegments(
              index, Math.max(checkedTo + 1, base.startSegment()), reach.last().segment());
    }
    dueNanos = nanoTime.getAsLong() + INTERVAL.toNanos();
  }

  /**
   * Asks by name for what the listing lacks, and reads what has a suspicious size.
   *
   * @return the last segment before the first damaged one
   */
  private long checkSegments(Index index, long from, long to) {
    var folder = "";
    Map<String, Long> listed = Map.of();
    for (var segment = from; segment <= to; segment++) {
      var generation = index.generationOf(segment);
      if (!generation.claim().folder().equals(folder)) {
        folder = generation.claim().folder();
        listed = archive.store().list(folder);
      }
      var object = index.objectOf(segment);
      var size =
          listed.containsKey(object) ? listed.get(object) : archive.store().size(object).orElse(0);
      var hasChanged =
          remember(generation.claim(), (int) (segment - generation.firstSegment()), (int) size);
      if ((size < MIN_SEGMENT_BYTES || hasChanged) && !checkSegment(index, segment)) {
        return segment - 1;
      }
    }
    return to;
  }

  /** Returns whether an earlier patrol has seen another size. */
  private boolean remember(Claim claim, int position, int size) {
    var known = sizes.getOrDefault(claim, new int[0]);
    known = position < known.length ? known : Arrays.copyOf(known, 2 * position + 1);
    sizes.put(claim, known);
    var before = known[position];
    known[position] = size;
    return before != 0 && before != size;
  }

  /**
   * Returns whether the base is sound.
   *
   * @param read reads all its files
   */
  boolean checkBase(Index index, Base base, Runnable read) {
    return check(
        index,
        read,
        () ->
            Archive.damageOf(() -> archive.base(base)).isPresent()
                ? inventory -> inventory.withMissing(base, true)
                : inventory -> inventory.withDamaged(base));
  }

  boolean checkSegment(Index index, long segment) {
    return checkStep(index, segment, () -> archive.segment(index.objectOf(segment)));
  }

  /**
   * Returns whether a segment is sound, and continues those before it.
   *
   * @param read applies it
   */
  boolean checkStep(Index index, long segment, Runnable read) {
    return check(
        index,
        read,
        () -> {
          var isMissing =
              Archive.damageOf(() -> archive.segment(index.objectOf(segment))).isPresent();
          var hole = new Inventory.Hole(endBefore(index, segment), isMissing);
          return inventory -> inventory.with(hole);
        });
  }

  /** If the segment before is lost too, no base leads here, or an earlier hole will end it. */
  private Point endBefore(Index index, long segment) {
    return Optional.of(segment - 1)
        .filter(before -> before >= index.firstSegment())
        .flatMap(before -> archive.indexIfSound(index.objectOf(before)))
        .map(Index::end)
        .orElse(new Point(segment - 1, 0, 0));
  }

  /** While a mount is away, all objects are missing. So damage must show twice, around a claim. */
  private boolean check(Index index, Runnable read, Supplier<UnaryOperator<Inventory>> withdrawal) {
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
      var change = withdrawal.get();
      archiver.update(claim, inventory -> change.apply(inventory).with(loss));
    }
    return damage.isEmpty();
  }
}
