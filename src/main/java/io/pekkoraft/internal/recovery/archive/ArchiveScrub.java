package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.Throttle;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reads the whole archive regularly, so that bit rot is found before a restore needs the object.
 * The {@link MissingObjectCheck} sees only names and sizes, and a restore drill reads only the
 * newest base backup, so neither finds a bit that flips later.
 *
 * <p>A full pass begins once a week. It goes from the newest base backup to the oldest, and reads
 * each one and the segments up to the next, as a restore does. With the defaults, these are 2 to 8
 * base backups and up to 240 000 segments. So it works in portions, between which the other
 * background tasks run. It records its {@link Progress} in the catalog, from where the next
 * archiver continues.
 *
 * <p>An older base backup can replace a damaged one, but nothing replaces the segments after the
 * newest. So a short pass reads only these, on each day between the full passes. Not thread-safe.
 */
final class ArchiveScrub {
  static final int SEGMENTS_PER_RUN = 250;
  private static final Duration SHORT_PASS_INTERVAL = Duration.ofDays(1);

  private final Archive archive;
  private final Archiver archiver;
  private final DamageCheck damageCheck;
  private final ArchiveSettings settings;
  private final Throttle throttle;

  /**
   * How far the last pass has come.
   *
   * @param beganMillis {@link ArchiveCatalog#elapsedMillis} at its beginning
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

    static Progress of(ArchiveCatalog catalog) {
      return catalog.inventory().scrub().orElse(NONE);
    }

    static Progress beginningAt(ArchiveCatalog catalog) {
      return new Progress(
          catalog.elapsedMillis(), catalog.elapsedMillis(), Long.MAX_VALUE, Optional.empty());
    }

    Progress shortPassAt(ArchiveCatalog catalog) {
      return new Progress(catalog.elapsedMillis(), fullMillis, Long.MAX_VALUE, Optional.empty());
    }

    boolean isFull() {
      return beganMillis == fullMillis;
    }

    boolean hasEnded() {
      return upTo == 0;
    }

    boolean isFullPassDue(ArchiveCatalog catalog, ArchiveSettings settings) {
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
      Throttle throttle) {
    this.archive = archive;
    this.archiver = archiver;
    this.damageCheck = damageCheck;
    this.settings = settings;
    this.throttle = throttle;
  }

  /** How often those objects are read that no older object can replace. */
  static Duration shortPassInterval(ArchiveSettings settings) {
    return Collections.min(List.of(SHORT_PASS_INTERVAL, settings.scrubInterval()));
  }

  /** Whether a pass takes longer than its interval. */
  static boolean isLate(ArchiveCatalog catalog, ArchiveSettings settings) {
    var progress = Progress.of(catalog);
    return progress.isFull() && !progress.hasEnded() && progress.isFullPassDue(catalog, settings);
  }

  /**
   * Checks the object that an operator's read has reported. That read has stopped at the first
   * damage, so a new pass looks for more.
   */
  Optional<BackgroundJob> checkReported(ArchiveCatalog catalog) {
    return archiver.reportedDamage().map(damage -> new Recheck(catalog, damage));
  }

  private final class Recheck implements BackgroundJob {
    private final ArchiveCatalog catalog;
    private final ArchiveDamage damage;
    private final Optional<BackgroundJob> check;

    Recheck(ArchiveCatalog catalog, ArchiveDamage damage) {
      this.catalog = catalog;
      this.damage = damage;
      this.check = catalog.chains().stream().filter(damage::affects).findFirst().map(this::checkIn);
    }

    private BackgroundJob checkIn(BackupChain chain) {
      return damage.isBase()
          ? damageCheck.read(catalog, chain.base(), throttle)
          : this::readSegment;
    }

    private Next readSegment() {
      damageCheck.checkSegment(catalog, damage.segment());
      return Next.END;
    }

    @Override
    public Next step() {
      var next = check.map(BackgroundJob::step).orElse(Next.END);
      if (next.equals(Next.END)) {
        save(catalog, Progress.beginningAt(catalog)).thenRun(() -> archiver.dismiss(damage));
      }
      return next;
    }

    @Override
    public void close() {
      check.ifPresent(BackgroundJob::close);
    }
  }

  /** Reads the next portion, if a pass is under way or due. */
  Optional<BackgroundJob> advance(ArchiveCatalog catalog) {
    var progress = Progress.of(catalog);
    if (catalog.chains().isEmpty()) {
      return Optional.empty(); // A new base backup comes first.
    } else if (!progress.hasEnded()) {
      return Optional.of(portion(catalog, progress));
    } else if (progress.isFullPassDue(catalog, settings)) {
      return Optional.of(portion(catalog, Progress.beginningAt(catalog)));
    } else if (catalog.elapsedMillis() - progress.beganMillis() >= SHORT_PASS_INTERVAL.toMillis()) {
      return Optional.of(portion(catalog, progress.shortPassAt(catalog)));
    }
    return Optional.empty();
  }

  /** Works on the newest base backup that the pass has not finished. */
  private BackgroundJob portion(ArchiveCatalog catalog, Progress progress) {
    return catalog.inventory().bases().stream()
        .filter(it -> it.startSegment() <= progress.upTo())
        .reduce((older, newer) -> newer)
        .<BackgroundJob>map(base -> new Portion(catalog, base, progress))
        .orElse(() -> endWith(catalog, progress.ended()));
  }

  private CompletableFuture<?> save(ArchiveCatalog catalog, Progress progress) {
    return archiver.update(catalog.generation(), inventory -> inventory.with(progress));
  }

  private BackgroundJob.Next endWith(ArchiveCatalog catalog, Progress progress) {
    save(catalog, progress);
    return BackgroundJob.Next.END;
  }

  /** Reads a base backup if that is due, and up to {@link #SEGMENTS_PER_RUN} segments after it. */
  private final class Portion implements BackgroundJob {
    private enum State {
      READING_BASE,
      OPENING_CHAIN,
      READING_SEGMENTS
    }

    private final ArchiveCatalog catalog;
    private final BaseBackup base;
    private final Progress progress;
    private final Optional<BackupChain> chain;
    private final Optional<String> resumeToken;
    private final DamageCheck.Reading reading;

    private State state;
    private Optional<RollForward> segments = Optional.empty();
    private long lastSegment;
    private int segmentsRead;

    Portion(ArchiveCatalog catalog, BaseBackup base, Progress progress) {
      this.catalog = catalog;
      this.base = base;
      this.progress = progress;
      this.chain = catalog.inventory().chainOf(base, catalog.end());
      this.resumeToken =
          progress.resumeToken().filter(it -> progress.upTo() == base.startSegment());
      this.reading = damageCheck.read(catalog, base, throttle);
      var isBaseDue = chain.isPresent() && resumeToken.isEmpty() && progress.isFull();
      this.state = isBaseDue || base.isDamaged() ? State.READING_BASE : State.OPENING_CHAIN;
    }

    @Override
    public Next step() {
      archiver.requireWriting(catalog.generation());
      if (archiver.reportedDamage().isPresent()) {
        throw new CancellationException("The scrub gives way to reported damage.");
      }
      return switch (state) {
        case READING_BASE -> readBase();
        case OPENING_CHAIN -> openChain();
        case READING_SEGMENTS -> readSegment(segments.orElseThrow());
      };
    }

    private Next readBase() {
      var next = reading.step();
      if (!next.equals(Next.END)) {
        return next;
      } else if (!reading.isIntact()) {
        return endChain(); // Its segments now belong to the base backup before it.
      } else if (base.isDamaged()) {
        // An operator has put an intact copy back. The next portion has the segments after it.
        archiver.update(catalog.generation(), inventory -> inventory.withMissing(base, false));
        return endWith(catalog, progress);
      }
      state = State.OPENING_CHAIN;
      return Next.NOW;
    }

    private Next openChain() {
      if (chain.isEmpty() || !damageCheck.checkBase(catalog, base, this::open)) {
        return endChain();
      }
      state = State.READING_SEGMENTS;
      return Next.NOW;
    }

    private void open() {
      var end = catalog.startOfNextChain(chain.orElseThrow());
      var opened = RollForward.of(archive, catalog, base, end);
      resumeToken.ifPresent(it -> opened.resume(it, size -> {}));
      segments = Optional.of(opened);
      lastSegment = end.segment();
    }

    private Next readSegment(RollForward restore) {
      var number = restore.nextSegment();
      if (number > lastSegment) {
        return endChain();
      } else if (segmentsRead++ == SEGMENTS_PER_RUN) {
        return endWith(catalog, progress.within(base, restore));
      }
      var bytes = new AtomicLong();
      return damageCheck.checkSegment(catalog, number, () -> restore.verifyNext(bytes::addAndGet))
          ? Next.after(throttle.pauseAfter(bytes.intValue()))
          : endChain();
    }

    private Next endChain() {
      return endWith(catalog, progress.after(base));
    }

    @Override
    public void close() {
      reading.close();
    }
  }
}
