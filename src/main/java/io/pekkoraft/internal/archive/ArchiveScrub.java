package io.pekkoraft.internal.archive;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.IntConsumer;

/**
 * Reads all that the archive offers again and again, so that damage is found before a restore needs
 * the object. The {@link Patrol} sees only names and sizes, and the {@link Drill} only a new base,
 * so neither finds a bit that flips later.
 *
 * <p>A full pass begins once per {@code archive.scrub-interval}. It goes from the newest base to
 * the oldest, and reads each base and the segments up to the next one, as a restore does. With the
 * defaults, these are 2 to 8 bases and up to 240 000 segments. So it works in steps, between which
 * other maintenance runs, and records its {@link Progress} in the index, from where the next
 * archiver continues.
 *
 * <p>An older base can stand in for a damaged one, but nothing replaces the segments after the
 * newest base. So a short pass reads only these, on each day between the full ones. Not
 * thread-safe.
 */
final class ArchiveScrub {
  static final int SEGMENTS_PER_STEP = 250;
  private static final Duration SHORT_PASS_INTERVAL = Duration.ofDays(1);

  private final Archive archive;
  private final Archiver archiver;
  private final Patrol patrol;
  private final ArchiveSettings settings;
  private final IntConsumer throttle;

  /**
   * How far the last pass has come.
   *
   * @param beganMillis {@link Index#elapsedMillis} at its beginning
   * @param fullMillis the same for the last full pass
   * @param upTo the bases whose {@link Base#startSegment} is at most this remain; 0 at the end
   * @param checkpoint of the {@link RollForward} from the base at {@code upTo}, if that has begun
   */
  record Progress(long beganMillis, long fullMillis, long upTo, Optional<String> checkpoint) {
    /** Each object of a new archive has just been read back. */
    private static final Progress NONE = new Progress(0, 0, 0, Optional.empty());

    static Progress of(Index index) {
      return index.inventory().scrub().orElse(NONE);
    }

    static Progress beginningAt(Index index) {
      return new Progress(
          index.elapsedMillis(), index.elapsedMillis(), Long.MAX_VALUE, Optional.empty());
    }

    Progress shortPassAt(Index index) {
      return new Progress(index.elapsedMillis(), fullMillis, Long.MAX_VALUE, Optional.empty());
    }

    boolean isFull() {
      return beganMillis == fullMillis;
    }

    boolean hasEnded() {
      return upTo == 0;
    }

    boolean isFullPassDue(Index index, ArchiveSettings settings) {
      return index.elapsedMillis() - fullMillis >= settings.scrubInterval().toMillis();
    }

    Progress within(Base base, RollForward steps) {
      return new Progress(
          beganMillis, fullMillis, base.startSegment(), Optional.of(steps.checkpoint()));
    }

    Progress after(Base base) {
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
      Patrol patrol,
      ArchiveSettings settings,
      IntConsumer throttle) {
    this.archive = archive;
    this.archiver = archiver;
    this.patrol = patrol;
    this.settings = settings;
    this.throttle = throttle;
  }

  /** Whether a pass takes longer than its interval. */
  static boolean isLate(Index index, ArchiveSettings settings) {
    var progress = Progress.of(index);
    return progress.isFull() && !progress.hasEnded() && progress.isFullPassDue(index, settings);
  }

  /**
   * Checks the object that an operator's read has reported. That read has stopped at the first
   * damage, so a new pass looks for more.
   */
  void checkReported(Index index) {
    archiver
        .reportedDamage()
        .ifPresent(
            damage -> {
              index.reaches().stream()
                  .filter(damage::affects)
                  .findFirst()
                  .ifPresent(reach -> check(index, reach.base(), damage));
              save(index, Progress.beginningAt(index));
              archiver.dismiss(damage);
            });
  }

  private void check(Index index, Base base, Damage damage) {
    if (damage.isBase()) {
      patrol.checkBase(
          index, base, () -> archive.verifyBase(base, size -> throttle.accept((int) size)));
    } else {
      patrol.checkSegment(index, damage.segment());
    }
  }

  /** Takes one step, if a pass is under way or due. */
  void advance(Index index) {
    var progress = Progress.of(index);
    if (index.reaches().isEmpty()) {
      return; // A new base comes first.
    } else if (!progress.hasEnded()) {
      save(index, step(index, progress));
    } else if (progress.isFullPassDue(index, settings)) {
      save(index, step(index, Progress.beginningAt(index)));
    } else if (index.elapsedMillis() - progress.beganMillis() >= SHORT_PASS_INTERVAL.toMillis()) {
      save(index, step(index, progress.shortPassAt(index)));
    }
  }

  private void save(Index index, Progress progress) {
    archiver.update(index.mark().claim(), inventory -> inventory.with(progress));
  }

  private Progress step(Index index, Progress progress) {
    var next =
        index.inventory().bases().stream()
            .filter(it -> it.startSegment() <= progress.upTo())
            .reduce((older, newer) -> newer);
    if (next.isEmpty()) {
      return progress.ended();
    }
    var base = next.get();
    if (base.isDamaged() && Archive.damageOf(() -> readBase(index, base)).isEmpty()) {
      // An operator has put a sound copy back. The next step reads the segments after it.
      archiver.update(index.mark().claim(), inventory -> inventory.withMissing(base, false));
      return progress;
    }
    return index
        .inventory()
        .reachOf(base, index.end())
        .map(reach -> read(index, reach, progress))
        .orElse(progress.after(base));
  }

  private Progress read(Index index, Reach reach, Progress progress) {
    var base = reach.base();
    var checkpoint = progress.checkpoint().filter(it -> progress.upTo() == base.startSegment());
    Runnable open =
        checkpoint.isEmpty() && progress.isFull()
            ? () -> readBase(index, base)
            : () -> stepsOf(index, base, index.end());
    if (!patrol.checkBase(index, base, open)) {
      return progress.after(base); // Its segments now belong to the base before it.
    }
    var end = index.handoverOf(reach);
    var steps = stepsOf(index, base, end);
    checkpoint.ifPresent(it -> steps.resume(it, size -> {}));
    for (var count = 0; steps.nextSegment() <= end.segment(); count++) {
      if (count == SEGMENTS_PER_STEP) {
        return progress.within(base, steps);
      }
      if (!patrol.checkStep(
          index, steps.nextSegment(), () -> steps.applyNext((group, changes) -> {}, this::pace))) {
        break;
      }
    }
    return progress.after(base);
  }

  private void readBase(Index index, Base base) {
    stepsOf(index, base, index.end()).verifyBase(this::pace);
  }

  private RollForward stepsOf(Index index, Base base, Point end) {
    return new RollForward(new Catalog(archive, index), base, end);
  }

  private void pace(long bytes) {
    if (archiver.written().isEmpty() || archiver.reportedDamage().isPresent()) {
      throw new CancellationException(
          "The scrub gives way to another archiver, or to reported damage.");
    }
    throttle.accept((int) bytes);
  }
}
