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
 * The <em>scrub</em> periodically verifies the archive (the continuous backup), so that bit rot is
 * found before a restore needs the affected data. It reads the <em>base backups</em>, which are
 * full backups, and the numbered <em>segments</em>, each a stored object that normally holds a few
 * seconds of writes. The other periodic checks are not enough: the {@link MissingObjectCheck}
 * relies on names and sizes to detect damage, and a restore drill (a test restore) normally does
 * not read the older base backups.
 *
 * <p>A <em>full pass</em> starts once a week. It proceeds from the newest base backup to the
 * oldest. It reads each backup, and the segments up to the next backup, in the same way as a
 * restore. With the default settings, a pass can cover several base backups and about 240,000
 * segments. The scrub therefore works in small portions, between which the other {@link
 * BackgroundTasks} run. It records its {@link Progress} in the {@link ArchiveCatalog}, so that
 * another node can continue the pass when it becomes the archiver (the node that writes the
 * archive).
 *
 * <p>If a base backup is damaged, a restore can normally start from an older backup, but nothing
 * can replace the segments after the newest base backup. A <em>short pass</em> therefore normally
 * reads only those segments, on each day between two full passes. This class is not thread-safe.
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
   * The progress of the most recent scrub pass. The times are values of {@link
   * ArchiveCatalog#elapsedMillis}, a clock that advances only while a node is running.
   *
   * @param beganMillis the time at which the pass started
   * @param fullMillis the time at which the most recent full pass started. It equals {@code
   *     beganMillis} if this pass is a full pass
   * @param upTo a segment number that falls as the pass proceeds, and is 0 when the pass has
   *     finished. The pass continues with the newest base backup whose {@link
   *     BaseBackup#startSegment} (the first segment to read after that backup) is at most this
   *     number
   * @param resumeToken the point at which to continue reading the segments after the base backup
   *     whose start segment equals {@code upTo}, or empty if the pass has not started on those
   *     segments
   */
  record Progress(
      long beganMillis,
      long fullMillis,
      long upTo,
      @JsonProperty("checkpoint") Optional<String> resumeToken) {
    /**
     * The progress of an archive that has never been scrubbed. A new archive does not need a pass
     * immediately, because its segments and base backups were read back after their upload.
     */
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

  /**
   * Returns the intended maximum time between the starts of two scrub passes, whether short or
   * full.
   */
  static Duration shortPassInterval(ArchiveSettings settings) {
    return Collections.min(List.of(SHORT_PASS_INTERVAL, settings.scrubInterval()));
  }

  /**
   * Returns true if the current full pass has been running for at least the interval between full
   * passes.
   */
  static boolean isLate(ArchiveCatalog catalog, ArchiveSettings settings) {
    var progress = Progress.of(catalog);
    return progress.isFull() && !progress.hasEnded() && progress.isFullPassDue(catalog, settings);
  }

  /**
   * Returns a job that checks the object which an operator's command has reported as damaged, or
   * empty if no such report is pending. The job then starts a new full pass, because the command
   * stopped at the first damaged object and there may be more.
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

  /**
   * Returns a job that reads the next portion of the archive, or empty if no scrub pass is in
   * progress or due, or if there is no usable base backup.
   */
  Optional<BackgroundJob> advance(ArchiveCatalog catalog) {
    var progress = Progress.of(catalog);
    if (catalog.chains().isEmpty()) {
      return Optional.empty(); // Wait until there is a usable base backup.
    } else if (!progress.hasEnded()) {
      return Optional.of(portion(catalog, progress));
    } else if (progress.isFullPassDue(catalog, settings)) {
      return Optional.of(portion(catalog, Progress.beginningAt(catalog)));
    } else if (catalog.elapsedMillis() - progress.beganMillis() >= SHORT_PASS_INTERVAL.toMillis()) {
      return Optional.of(portion(catalog, progress.shortPassAt(catalog)));
    }
    return Optional.empty();
  }

  /**
   * Returns the job for the newest base backup that the pass has not finished. If no such backup
   * remains, the job records the end of the pass.
   */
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

  /**
   * One portion of a scrub pass. This job verifies a base backup if the pass requires it, and then
   * up to {@link #SEGMENTS_PER_RUN} of the segments after that backup.
   */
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
        throw new CancellationException(
            "The scrub of the archive is canceled, so that reported damage is handled first.");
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
        // Skip the segments after this backup, because the backup is damaged. If a restore can
        // reach these segments from an earlier base backup, a full pass reads them together with
        // that backup. A short pass ends here.
        return endChain();
      } else if (base.isDamaged()) {
        // The backup was marked as damaged, but an operator has replaced it with an intact copy.
        // Mark it as usable, and leave the segments after it to the next portion.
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
