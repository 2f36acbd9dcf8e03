package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.internal.common.clock.ClockReading;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.eventstore.replica.Mutations.Stamp;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Says which times of the archive are certain. Offsets order the writes, and each write has a
 * reading of its writer's clock. A <em>stretch</em> is a sequence of certain readings that never
 * step back, with no unwatched time between them. All else is uncertain.
 *
 * @param stretches in the order of the archive, which need not be that of their times
 * @param isOpen whether the last reading belongs to the last stretch
 * @param refuted the last refutation of a clock that was applied
 */
record Timeline(
    List<Stretch> stretches, boolean isOpen, Optional<ClusterClock.RevokedRange> refuted) {
  static final Timeline EMPTY = new Timeline(List.of(), false, Optional.empty());
  static final long SKEW_MILLIS = ClusterClock.MAX_SKEW.toMillis();

  /** A write has its time before it commits, so it can follow a later reading of the archiver. */
  static final long MAX_COMMIT_MILLIS = 60_000;

  /** Each segment has them all. */
  static final int MAX_STRETCHES = 512;

  /** A longer time in which no node ran could also be a clock that was set forward meanwhile. */
  private static final long MAX_UNWATCHED_MILLIS = 60_000;

  /** Each instant from the time of {@code first} to that of {@code last}. */
  record Stretch(Point first, Point last) {
    long millis() {
      return last.millis() - first.millis();
    }

    boolean has(Instant time) {
      return range().contains(time);
    }

    RestorableRange range() {
      return new RestorableRange(
          Instant.ofEpochMilli(first.millis()), Instant.ofEpochMilli(last.millis()));
    }

    /** Keeps the places, which then only bound the search for an instant. */
    Optional<Stretch> between(long fromMillis, long toMillis) {
      var from = Math.max(fromMillis, first.millis());
      var to = Math.min(toMillis, last.millis());
      return from > to
          ? Optional.empty()
          : Optional.of(
              new Stretch(
                  new Point(first.segment(), first.offset(), from),
                  new Point(last.segment(), last.offset(), to)));
    }
  }

  /**
   * What the archiver's clock has shown in a round.
   *
   * @param began before the groups were asked; empty if the segment was cut short, and so may lack
   *     earlier writes
   * @param endedMillis the steady time after the writes were fetched
   * @param observedSinceMillis see {@link ClusterClock#observedSinceMillis}
   */
  record Round(
      Optional<ClockReading> began,
      long endedMillis,
      long observedSinceMillis,
      Optional<ClusterClock.RevokedRange> refuted) {}

  /** The last certain time; 0 if there was none. */
  long latestMillis() {
    return stretches.isEmpty() ? 0 : stretches.get(stretches.size() - 1).last().millis();
  }

  /** Whether the newest reading is among the {@link #certain} ones. */
  boolean endsCertain() {
    return isOpen
        && !stretches.isEmpty()
        && certain().stream()
            .anyMatch(it -> it.last().equals(stretches.get(stretches.size() - 1).last()));
  }

  /** Forgets the stretches that end before a segment. */
  Timeline from(long segment) {
    return new Timeline(
        stretches.stream().filter(it -> it.last().segment() >= segment).toList(), isOpen, refuted);
  }

  /** Adds the readings of the next segment. */
  Timeline after(long number, Segment segment, Round round) {
    var next = new Extension(number, round);
    var stamps = segment.stamps();
    stamps.forEach(next::add);
    round.began().ifPresent(began -> next.end(began, segment.to(), stamps.isEmpty()));
    next.limit();
    return new Timeline(
        List.copyOf(next.all),
        next.isOpen,
        round.began().isPresent() ? round.refuted().or(() -> refuted) : refuted);
  }

  private final class Extension {
    final Deque<Stretch> all = new ArrayDeque<>(stretches);
    final long segment;
    final Round round;
    final Optional<ClusterClock.RevokedRange> newlyRefuted;
    boolean isOpen = Timeline.this.isOpen;

    Extension(long segment, Round round) {
      this.segment = segment;
      this.round = round;
      this.newlyRefuted = round.refuted().filter(it -> !refuted.equals(Optional.of(it)));
      isOpen &=
          !all.removeIf(it -> isRefuted(it.first().millis()) && isRefuted(it.last().millis()));
      isOpen &= !precedesOpenStretch(round.endedMillis() + SKEW_MILLIS);
    }

    private boolean precedesOpenStretch(long millis) {
      return isOpen && !all.isEmpty() && millis < all.getLast().last().millis();
    }

    private boolean isRefuted(long millis) {
      return newlyRefuted
          .filter(it -> it.firstMillis() - SKEW_MILLIS <= millis)
          .filter(it -> millis <= it.lastMillis() + SKEW_MILLIS)
          .isPresent();
    }

    void add(Stamp write) {
      var millis = write.time().millis();
      if (!write.time().isTrusted()
          || millis > round.endedMillis() + SKEW_MILLIS
          || precedesOpenStretch(millis + MAX_COMMIT_MILLIS)
          || isRefuted(millis)) {
        close();
      } else if (continues(millis)) {
        // A write that was acknowledged after the round began may be in the next segment.
        var complete =
            round.began().filter(ClockReading::isTrusted).map(ClockReading::millis).orElse(millis);
        extend(write.last(), Math.min(millis, complete));
      } else {
        begin(new Point(segment, write.last(), millis));
      }
    }

    /**
     * The segment has all writes that were acknowledged before the reading, and maybe later ones.
     */
    void end(ClockReading began, long offset, boolean hasNoWrites) {
      if (!began.isTrusted()) {
        close();
      } else if (continues(began.millis())) {
        extend(offset, began.millis());
      } else if (hasNoWrites) {
        begin(new Point(segment, offset, began.millis()));
      }
    }

    /** A node that stays in doubt could add a stretch in each round. The shortest give way. */
    void limit() {
      while (all.size() > MAX_STRETCHES) {
        all.remove(
            all.stream()
                .limit(all.size() - 1)
                .min(Comparator.comparingLong(Stretch::millis))
                .orElseThrow());
      }
    }

    private boolean continues(long millis) {
      if (!isOpen || all.isEmpty()) {
        return false;
      }
      var last = all.getLast().last().millis();
      var wasWatched = round.observedSinceMillis() <= last + SKEW_MILLIS;
      return wasWatched || millis <= last + MAX_UNWATCHED_MILLIS;
    }

    private void extend(long offset, long millis) {
      var open = all.removeLast();
      var last = new Point(segment, offset, Math.max(millis, open.last().millis()));
      all.add(new Stretch(open.first(), last));
    }

    private void begin(Point first) {
      close();
      all.add(new Stretch(first, first));
      isOpen = true;
    }

    /** While one node is in doubt, certain and uncertain writes alternate. They leave no trace. */
    private void close() {
      if (isOpen
          && !all.isEmpty()
          && all.getLast().first().segment() == segment
          && all.getLast().millis() <= 2 * SKEW_MILLIS) {
        all.removeLast();
      }
      isOpen = false;
    }
  }

  /**
   * The parts of the stretches that no other contradicts. Stretches contradict each other only if a
   * clock was wrong in a way that it could not notice, such as from the start of its process.
   */
  List<Stretch> certain() {
    var accepted = new ArrayDeque<Stretch>();
    stretches.forEach(it -> weigh(it, accepted));
    var certain = new ArrayList<Stretch>();
    for (var stretch : accepted) {
      var now = accepted.getLast().last().millis() + SKEW_MILLIS;
      var parts = stretch.between(Long.MIN_VALUE, now).stream();
      for (var other : accepted) {
        if (other != stretch && overlap(stretch, other) > SKEW_MILLIS) {
          parts = parts.flatMap(part -> outside(other, part));
        }
      }
      parts.forEach(certain::add);
    }
    return certain;
  }

  /**
   * If time has stepped back, either the new stretch is wrong, or those that it jumps over. The
   * longer side wins. The shorter one also counts after a probation, or a clock that was wrong for
   * months would leave the next months uncertain.
   */
  private static void weigh(Stretch next, Deque<Stretch> accepted) {
    var begin = next.first().millis() + SKEW_MILLIS;
    if (accepted.isEmpty() || accepted.getLast().last().millis() <= begin) {
      accepted.add(next);
      return;
    }
    var contradicted = accepted.stream().filter(it -> it.last().millis() > begin).toList();
    if (contradicted.stream().allMatch(it -> it.first().millis() > begin)
        && next.millis() > contradicted.stream().mapToLong(Stretch::millis).sum()) {
      accepted.removeAll(contradicted);
      accepted.add(next);
    } else if (next.millis() >= ClusterClock.SETTLING_TIME.toMillis()) {
      accepted.add(next);
    }
  }

  private static long overlap(Stretch one, Stretch other) {
    return Math.min(one.last().millis(), other.last().millis())
        - Math.max(one.first().millis(), other.first().millis());
  }

  private static Stream<Stretch> outside(Stretch other, Stretch part) {
    return Stream.concat(
        part.between(Long.MIN_VALUE, other.first().millis() - 1).stream(),
        part.between(other.last().millis() + 1, Long.MAX_VALUE).stream());
  }
}
