package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.backup.BackupDirectory;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.IntConsumer;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;

/**
 * Deletes what the retention no longer needs. It goes by {@link Index#elapsedMillis}, so no wall
 * clock can make it early. It first stops offering the old generations, and deletes them after a
 * grace time, in which a restore that has begun can end. Not thread-safe.
 */
final class Expiry {
  private static final Duration MAX_GRACE = Duration.ofHours(1);

  private final Archive archive;
  private final Archiver archiver;
  private final Patrol patrol;
  private final ArchiveSettings settings;
  private final IntConsumer throttle;

  Expiry(
      Archive archive,
      Archiver archiver,
      Patrol patrol,
      ArchiveSettings settings,
      IntConsumer throttle) {
    this.archive = archive;
    this.archiver = archiver;
    this.patrol = patrol;
    this.settings = settings;
    this.throttle = throttle;
  }

  static Duration grace(ArchiveSettings settings) {
    return Collections.min(List.of(MAX_GRACE, settings.baseInterval().dividedBy(4)));
  }

  /**
   * How long the wall clock has demanded an expiry that has not happened; zero within the grace.
   */
  static Duration delay(Index index, ArchiveSettings settings, Instant now) {
    return index.inventory().bases().stream()
        .skip(1)
        .findFirst()
        .map(next -> Duration.between(next.time().plus(settings.retention()), now))
        .filter(delay -> delay.compareTo(MAX_GRACE) > 0)
        .orElse(Duration.ZERO);
  }

  void runIfDue(Index index) {
    var claim = index.mark().claim();
    var expired = index.inventory().expired();
    if (expired.deletedBelow() < expired.below()) {
      if (index.elapsedMillis() - expired.elapsedMillis() >= grace(settings).toMillis()) {
        IntStream.range(expired.deletedBelow(), expired.below()).forEach(it -> delete(it, claim));
        archiver.update(claim, inventory -> inventory.deletedBelow(expired.below()));
      }
      return;
    }
    oldestNeeded(index)
        .filter(base -> isSound(index, base))
        .ifPresent(base -> retireBefore(base, claim));
  }

  /** The grace begins now, which may be hours after the check of the base began. */
  private void retireBefore(Base base, Claim claim) {
    archiver
        .written()
        .ifPresent(
            now -> archiver.update(claim, inventory -> inventory.from(base, now.elapsedMillis())));
  }

  /** The newest base that has been restorable for the whole retention, if anything precedes it. */
  private Optional<Base> oldestNeeded(Index index) {
    return index.reaches().stream()
        .map(Reach::base)
        .filter(it -> index.elapsedMillis() - it.elapsedMillis() >= settings.retention().toMillis())
        .filter(it -> it.drill() != Base.Drilled.FAILED)
        .reduce((older, newer) -> newer)
        .filter(
            it ->
                !it.equals(index.inventory().bases().get(0))
                    || it.claim().generation() > index.inventory().expired().below());
  }

  private boolean isSound(Index index, Base base) {
    return patrol.checkBase(
        index, base, () -> archive.verifyBase(base, size -> throttle.accept((int) size)));
  }

  /**
   * Deletes from the end, so that the search finds the rest after an interruption. The claim stays,
   * because later generations are found by it.
   */
  private void delete(int generation, Claim own) {
    var store = archive.store();
    archive
        .claimOf(generation)
        .ifPresent(
            claim -> {
              LongPredicate isBegun = it -> archive.has(claim.base(it) + BackupDirectory.MANIFEST);
              for (var base = EndSearch.last(isBegun, 0); base > 0; base--) {
                BackupDirectory.delete(store, claim.base(base), List.of(Archive.POSITIONS));
              }
              LongPredicate isWritten = it -> archive.has(claim.segment(it));
              for (var segment = EndSearch.last(isWritten, 0); segment > 0; segment--) {
                store.delete(claim.segment(segment));
              }
            });
    store.list(Claim.folderOf(generation)).keySet().forEach(store::delete);
    if (!archive.has(own)) { // Under a missing mount, all seems deleted.
      throw new CancellationException("The archive has vanished.");
    }
  }
}
