package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.adminapi.AdminJson;
import io.pekkoraft.internal.backup.BackupDirectory;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.util.Bytes;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * Takes the base backups of the archive. A base shortens a restore and lets older data expire, but
 * uploads the whole store. So it is due when the writes since the last one have half of its size,
 * and at the latest after {@code archive.base-interval}. Not thread-safe.
 */
final class BaseBackups {
  /** A generation that is younger than this part of the least base interval takes the base too. */
  private static final int YOUNG_GENERATION = 24;

  /** A generation ends after a day's rounds, unless these are fewer. */
  private static final int MIN_GENERATION_SEGMENTS = 100;

  private final Archive archive;
  private final Groups groups;
  private final Archiver archiver;
  private final ArchiveSettings settings;
  private final ClusterClock clock;
  private final IntConsumer throttle;

  private Optional<Claim> attemptsIn = Optional.empty();
  private long attempts;

  /** The size of the newest base in bytes, by its folder. The index lacks it. */
  private final Map<String, Long> sizes = new HashMap<>();

  /** A complete base that the index lacks. It took too long to be given up for one failed round. */
  private Optional<Base> unlisted = Optional.empty();

  BaseBackups(
      Archive archive,
      Groups groups,
      Archiver archiver,
      ArchiveSettings settings,
      ClusterClock clock,
      IntConsumer throttle) {
    this.archive = archive;
    this.groups = groups;
    this.archiver = archiver;
    this.settings = settings;
    this.clock = clock;
    this.throttle = throttle;
  }

  void takeIfDue(Index index) {
    unlisted = unlisted.filter(it -> it.claim().equals(index.mark().claim()));
    if (unlisted.isPresent()) {
      list(unlisted.get());
      return;
    } else if (archiver.isAwaited() || archiver.report().problem().isPresent()) {
      return;
    } else if (!isDue(index)) {
      limitGeneration(index.mark());
      return;
    }
    // Expiry deletes whole generations, so a base should be at the beginning of one.
    var first = archive.indexIfSound(index.mark().claim().segment(1));
    var age = first.map(it -> index.elapsedMillis() - it.elapsedMillis()).orElse(Long.MAX_VALUE);
    if (age > settings.minBaseInterval().toMillis() / YOUNG_GENERATION
        || !index.inventory().followsBaseRequest(index.mark().claim())) {
      archiver.beginGeneration(index.mark().claim());
    }
    archiver.written().ifPresent(this::take);
  }

  /**
   * Readers hold the listing of a generation in memory, so it must not grow until the next base.
   */
  private void limitGeneration(Mark end) {
    var roundsPerDay = Duration.ofDays(1).dividedBy(settings.interval());
    if (end.ordinal() > Math.max(roundsPerDay, MIN_GENERATION_SEGMENTS)) {
      archiver.beginGeneration(end.claim());
    }
  }

  /**
   * A base also follows each loss, because a location that has lost one object may have lost more.
   */
  private boolean isDue(Index index) {
    long lossMillis = index.inventory().lastLoss().map(Inventory.Loss::elapsedMillis).orElse(0L);
    return index.inventory().bases().stream()
        .filter(base -> !base.isMissing() && index.inventory().holeAfter(base).isEmpty())
        .reduce((older, newer) -> newer)
        .filter(base -> base.elapsedMillis() >= lossMillis)
        .filter(base -> index.inventory().followsBaseRequest(base.claim()))
        .map(base -> isOutdated(base, index))
        .orElse(true);
  }

  private boolean isOutdated(Base base, Index index) {
    var now = clock.read();
    // An early base does no harm, so either measure of time suffices.
    var ageMillis =
        Math.max(
            index.elapsedMillis() - base.elapsedMillis(),
            now.isTrusted() ? now.millis() - base.time().toEpochMilli() : 0);
    if (ageMillis < settings.minBaseInterval().toMillis()) {
      return false;
    }
    return ageMillis >= settings.baseInterval().toMillis()
        || groups.hasPlainGroups()
        || base.drill() == Base.Drilled.FAILED
        || index.bytes() - base.bytesBefore() >= sizeOf(base) / 2;
  }

  private long sizeOf(Base base) {
    sizes.keySet().retainAll(Set.of(base.folder()));
    return sizes.computeIfAbsent(base.folder(), folder -> archive.base(base).info().bytes());
  }

  /**
   * @param before was confirmed before the cut, which therefore has all its writes
   */
  private void take(Index before) {
    var claim = before.mark().claim();
    BooleanSupplier isWanted =
        () ->
            groups.isArchiver()
                && archiver.written().filter(it -> it.mark().claim().equals(claim)).isPresent();
    try (var cut = groups.openCut()) {
      var layout = before.groups();
      if (!cut.layout().equals(layout)) {
        return; // The next segment would not continue it.
      }
      var offset = groups.settle(layout, before.end().offset());
      attempts = attemptsIn.equals(Optional.of(claim)) ? attempts + 1 : 1;
      attemptsIn = Optional.of(claim);
      var files = new LinkedHashMap<>(cut.files());
      var positions = AdminJson.write(Groups.positionsAt(cut.fences(), groups.survey(layout)));
      files.put(Archive.POSITIONS, List.of(Bytes.wrap(positions)).iterator());
      var stored = upload(claim, files, isWanted);
      unlisted =
          Optional.of(
              new Base(
                  claim,
                  attempts,
                  before.end().segment() + 1,
                  before.bytes(),
                  offset,
                  Optional.empty(),
                  0,
                  Instant.ofEpochMilli(clock.baselineMicros() / 1000),
                  Base.Drilled.NOT_YET,
                  /* isMissing= */ false,
                  /* isDamaged= */ false));
      cut.stored(stored);
    }
    list(unlisted.orElseThrow());
  }

  private void list(Base base) {
    archiver.update(base.claim(), inventory -> inventory.with(base));
    unlisted = Optional.empty();
  }

  /** Writes the files, and reads them back. */
  private BackupInfo upload(
      Claim claim, Map<String, Iterator<Bytes>> files, BooleanSupplier isWanted) {
    var folder = claim.base(attempts);
    try {
      BackupDirectory.write(
          archive.store(),
          folder,
          files,
          size -> {
            if (!isWanted.getAsBoolean()) {
              throw new CancellationException(
                  "The base backup is no longer needed from this node.");
            }
            throttle.accept(size);
          });
      var stored = new BackupDirectory(archive.store(), folder);
      stored.verifyFiles(size -> throttle.accept((int) size));
      if (!archive.has(claim)) { // The files may have gone to the disk under a missing mount.
        throw new CancellationException("The archive has vanished during a base backup.");
      }
      return stored.info();
    } catch (RuntimeException e) {
      discard(folder, files.keySet(), e);
      throw e;
    }
  }

  /** The manifest stays, because {@link Expiry} finds the rest by it if this fails too. */
  private void discard(String folder, Set<String> files, RuntimeException failure) {
    try {
      archive.store().delete(folder + BackupDirectory.CHECKSUMS);
      files.stream()
          .filter(file -> !file.equals(BackupDirectory.MANIFEST))
          .forEach(file -> archive.store().delete(folder + file));
    } catch (BackupException e) {
      failure.addSuppressed(e);
    }
  }
}
