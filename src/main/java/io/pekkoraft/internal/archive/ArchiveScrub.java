package io.pekkoraft.internal.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.IntConsumer;

/**
 * Reads the whole archive regularly, so that bit rot is found before a restore needs the object.
 * The {@link MissingObjectCheck} sees only names and sizes, and the {@link Drill} only a new base
 * backup, so neither finds a bit that flips later.
 *
 * <p>A full pass begins once per {@code archive.scrub-interval}. It goes from the newest base
 * backup to the oldest, and reads each one and the segments up to the next, as a restore does. With
 * the defaults, these are 2 to 8 base backups and up to 240 000 segments. So it works in steps,
 * between which the other background tasks run. It records its {@link Progress} in the catalog,
 * from where the next archiver continues.
 *
 * <p>An older base backup can replace a damaged one, but nothing replaces the segments after the
 * newest. So a short pass reads only these, on each day between the full passes. Not thread-safe.
 */
final class ArchiveScrub {
  static final int SEGMENTS_PER_STEP = 250;
  private static final Duration SHORT_PASS_INTERVAL = Duration.ofDays(1);

  private final Archive archive;
  private final Archiver archiver;
  private final DamageCheck damageCheck;
  private final ArchiveSettings settings;
  private final IntConsumer throttle;

  /**
   * How far the last pass has come.
   *
   * @param beganMillis {@link Catalog#elapsedMillis} at its beginning
   * @param fullMillis the same for the last full pass; equal to {@code beganMillis} if this is one
   * @param upTo the base backups whose {@link BaseBackup#startSegment} is at most this are still to
   *     be read; 0 when the pass has ended
   * @param resumeToken where to continue in the segments after the base backup at {@code upTo};
   *     empty if they are not begun
   */
  record Progress(
      long beganMillis,
      long fullMillis,
      long upTo,
      @JsonProperty("checkpoint") Optional<String> resumeToken) {
    /** A new archive needs no pass yet, because each of its objects has just been read back. */
    private static final Progress NONE = new Progress(0, 0, 0, Optional.empty());

    static Progress of(Catalog catalog) {
      return catalog.inventory().scrub().orElse(NONE);
    }

    static Progress beginningAt(Catalog catalog) {
      return new Progress(
          catalog.elapsedMillis(), catalog.elapsedMillis(), Long.MAX_VALUE, Optional.empty());
    }

    Progress shortPassAt(Catalog catalog) {
      return new Progress(catalog.elapsedMillis(), fullMillis, Long.MAX_VALUE, Optional.empty());
    }

    boolean isFull() {
      return beganMillis == fullMillis;
    }

    boolean hasEnded() {
      return upTo == 0;
    }

    boolean isFullPassDue(Catalog catalog, ArchiveSettings settings) {
      return catalog.elapsedMillis() - fullMillis >= settings.scrubInterval().toMillis();
    }

    Progress within(BaseBackup base, RollForward rollForward) {
      return new Progress(
          beganMillis, fullMillis, base.startSegment(), Optional.of(rollForward.resumeToken()));
    }

    Progress after(BaseBackup base) {
      return isFull()
          ? new Progress(beganMillis, fullMillis, base.startSegment() - 1, Optional.empty())
          : ended();
    }

    Progress ended() {
      return new Progress(beganMillis, fullMillis, 0, Optional.empty());
    }
  }

  ArchiveScrub(
      Archive archive,
      Archiver archiver,
      DamageCheck damageCheck,
      ArchiveSettings settings,
      IntConsumer throttle) {
    this.archive = archive;
    this.archiver = archiver;
    this.damageCheck = damageCheck;
    this.settings = settings;
    this.throttle = throttle;
  }

  /** Whether a pass takes longer than its interval. */
  static boolean isLate(Catalog catalog, ArchiveSettings settings) {
    var progress = Progress.of(catalog);
    return progress.isFull() && !progress.hasEnded() && progress.isFullPassDue(catalog, settings);
  }

  /**
   * Checks the object that an operator's read has reported. That read has stopped at the first
   * damage, so a new pass looks for more.
   */
  void checkReported(Catalog catalog) {
    archiver
        .reportedDamage()
        .ifPresent(
            damage -> {
              catalog.chains().stream()
                  .filter(damage::affects)
                  .findFirst()
                  .ifPresent(chain -> check(catalog, chain.base(), damage));
              save(catalog, Progress.beginningAt(catalog));
              archiver.dismiss(damage);
            });
  }

  private void check(Catalog catalog, BaseBackup base, Damage damage) {
    if (damage.isBase()) {
      damageCheck.verifyBase(catalog, base, throttle);
    } else {
      damageCheck.checkSegment(catalog, damage.segment());
    }
  }

  /** Takes one step, if a pass is under way or due. */
  void advance(Catalog catalog) {
    var progress = Progress.of(catalog);
    if (catalog.chains().isEmpty()) {
      return; // A new base backup comes first.
    } else if (!progress.hasEnded()) {
      save(catalog, step(catalog, progress));
    } else if (progress.isFullPassDue(catalog, settings)) {
      save(catalog, step(catalog, Progress.beginningAt(catalog)));
    } else if (catalog.elapsedMillis() - progress.beganMillis() >= SHORT_PASS_INTERVAL.toMillis()) {
      save(catalog, step(catalog, progress.shortPassAt(catalog)));
    }
  }

  private void save(Catalog catalog, Progress progress) {
    archiver.update(catalog.generation(), inventory -> inventory.with(progress));
  }

  /** Works on the newest base backup that the pass has not finished. */
  private Progress step(Catalog catalog, Progress progress) {
    var next =
        catalog.inventory().bases().stream()
            .filter(it -> it.startSegment() <= progress.upTo())
            .reduce((older, newer) -> newer);
    if (next.isEmpty()) {
      return progress.ended();
    }
    var base = next.get();
    if (base.isDamaged() && Archive.damageOf(() -> readBase(catalog, base)).isEmpty()) {
      // An operator has put an intact copy back. The next step reads the segments after it.
      archiver.update(catalog.generation(), inventory -> inventory.withMissing(base, false));
      return progress;
    }
    return catalog
        .inventory()
        .chainOf(base, catalog.end())
        .map(chain -> read(catalog, chain, progress))
        .orElse(progress.after(base));
  }

  /** Reads a chain's base backup if that is due, and up to {@link #SEGMENTS_PER_STEP} segments. */
  private Progress read(Catalog catalog, BackupChain chain, Progress progress) {
    var base = chain.base();
    var resumeToken = progress.resumeToken().filter(it -> progress.upTo() == base.startSegment());
    Runnable open =
        resumeToken.isEmpty() && progress.isFull()
            ? () -> readBase(catalog, base)
            : () -> RollForward.of(archive, catalog, base, catalog.end());
    if (!damageCheck.checkBase(catalog, base, open)) {
      return progress.after(base); // Its segments now belong to the base backup before it.
    }
    var end = catalog.startOfNextChain(chain);
    var rollForward = RollForward.of(archive, catalog, base, end);
    resumeToken.ifPresent(it -> rollForward.resume(it, size -> {}));
    for (var count = 0; rollForward.nextSegment() <= end.segment(); count++) {
      if (count == SEGMENTS_PER_STEP) {
        return progress.within(base, rollForward);
      }
      if (!damageCheck.checkSegment(
          catalog,
          rollForward.nextSegment(),
          () -> rollForward.verifyNext(this::throttleOrCancel))) {
        break;
      }
    }
    return progress.after(base);
  }

  private void readBase(Catalog catalog, BaseBackup base) {
    RollForward.of(archive, catalog, base, catalog.end()).verifyBase(this::throttleOrCancel);
  }

  private void throttleOrCancel(long bytes) {
    if (archiver.catalogIfWriting().isEmpty() || archiver.reportedDamage().isPresent()) {
      throw new CancellationException(
          "The scrub gives way to another archiver, or to reported damage.");
    }
    throttle.accept((int) bytes);
  }
}
