package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.backup.BackupDirectory;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.ClusterClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/** Takes the base backups of the archive. Not thread-safe. */
final class BaseBackups {
  /** A generation that is younger than this part of the base interval takes the base too. */
  private static final int YOUNG_GENERATION = 24;

  private final Archive archive;
  private final Groups groups;
  private final Archiver archiver;
  private final Duration interval;
  private final ClusterClock clock;
  private final IntConsumer throttle;

  private Optional<Claim> attemptsIn = Optional.empty();
  private long attempts;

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
    this.interval = settings.baseInterval();
    this.clock = clock;
    this.throttle = throttle;
  }

  void takeIfDue(Index index) {
    unlisted = unlisted.filter(it -> it.claim().equals(index.mark().claim()));
    if (unlisted.isPresent()) {
      list(unlisted.get());
      return;
    } else if (!isDue(index) || archiver.isAwaited() || archiver.report().problem().isPresent()) {
      return;
    }
    // Expiry deletes whole generations, so a base should be at the beginning of one.
    var first = archive.indexIfSound(index.mark().claim().segment(1));
    var age = first.map(it -> index.elapsedMillis() - it.elapsedMillis()).orElse(Long.MAX_VALUE);
    if (age > interval.toMillis() / YOUNG_GENERATION) {
      archiver.beginGeneration(index.mark().claim());
    }
    archiver.written().ifPresent(this::take);
  }

  /**
   * An early base does no harm, so either measure of time suffices. One also follows each loss,
   * because a location that has lost one object may have lost more.
   */
  private boolean isDue(Index index) {
    var now = clock.read();
    long lossMillis = index.inventory().lastLoss().map(Inventory.Loss::elapsedMillis).orElse(0L);
    return index.inventory().bases().stream()
        .filter(base -> !base.isMissing() && index.inventory().holeAfter(base).isEmpty())
        .reduce((older, newer) -> newer)
        .filter(base -> base.elapsedMillis() >= lossMillis)
        .map(
            base ->
                index.elapsedMillis() - base.elapsedMillis() >= interval.toMillis()
                    || now.isCertain()
                        && now.millis() - base.time().toEpochMilli() >= interval.toMillis())
        .orElse(true);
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
                  Instant.ofEpochMilli(clock.steadyMicros() / 1000),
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
