package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.core.common.clock.ClockReading;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.store.replica.Mutations.WriteMarker;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Records which times a point-in-time restore can rely on. It is part of the {@link
 * ArchiveCatalog}.
 *
 * <p>Offsets order the writes, but an operator asks for a time. The simple answer, to stop at the
 * first write with a later timestamp, fails after a clock was wrong. Example: at 10:30 the clocks
 * jump an hour ahead, and at 10:35 they are set back. The writes in between have timestamps from
 * 11:30 on. A restore to 10:45 would stop at the first of them, and silently lose 15 minutes.
 *
 * <p>So this class divides the archive into {@link TrustedTimeRange}s, in each of which the time
 * ran normally. In the example, these are "until 10:30" and "from 10:35". A restore to 10:45 looks
 * for its last write only in the second range, and includes all writes before it. A restore to
 * 10:32 is refused, because that time is <em>uncertain</em>.
 *
 * <p>It works in two stages:
 *
 * <ol>
 *   <li>{@link #after} adds the clock readings of each new segment: the timestamp of each write,
 *       and the time of the archiver's round. A reading extends the last range. The range ends
 *       instead if the {@link ClusterClock} did not trust the reading, if the time has stepped
 *       back, or if no node was running for more than a minute.
 *   <li>{@link #trusted} resolves contradictions between the ranges. They arise because a process
 *       that starts with a wrong clock sees no jump, and trusts it.
 * </ol>
 *
 * @param ranges in the order in which they were recorded. Their times may overlap or descend, so
 *     restores use {@link #trusted}. At most {@link #MAX_RANGES}
 * @param isOpen whether the last reading belongs to the last range, so that the next may extend it
 * @param revoked the last times that the clock first trusted and then found wrong, and whose ranges
 *     were removed. It is kept so that they are removed only once: the same times may come again on
 *     a correct clock
 */
record TrustedTimes(
    @JsonProperty("stretches") List<TrustedTimeRange> ranges,
    boolean isOpen,
    @JsonProperty("refuted") Optional<ClusterClock.RevokedRange> revoked) {
  static final TrustedTimes EMPTY = new TrustedTimes(List.of(), false, Optional.empty());

  /** Trusted readings of one moment differ by less than this between nodes. */
  static final long SKEW_MILLIS = ClusterClock.MAX_SKEW.toMillis();

  /**
   * A write gets its timestamp before it commits, so it can reach the archive after later readings.
   * Up to this delay, that counts as a slow commit, and not as a clock that stepped back.
   */
  static final long MAX_COMMIT_MILLIS = 60_000;

  /** Limits the size of the catalog, which is uploaded with each segment. */
  static final int MAX_RANGES = 512;

  /**
   * The longest downtime of all nodes that a range may span. After a restart, an hour of downtime
   * looks the same as a clock that was set an hour ahead.
   */
  private static final long MAX_UNOBSERVED_MILLIS = 60_000;

  /**
   * What the archiver's own clock has shown in the round that built a segment.
   *
   * @param began the reading before it asked the groups. The archive has all writes that were
   *     acknowledged by then. Empty if the segment is partial, which means that it leaves some of
   *     those writes to the next one
   * @param endedMillis the {@link ClusterClock#baselineMicros baseline time}, which ignores jumps,
   *     after it fetched the writes. No correct timestamp of theirs is later, apart from the skew
   * @param observedSinceMillis since when some node has been running, and would have seen a jump
   * @param revoked the last times that the clock first trusted and then found wrong
   */
  record RoundTimes(
      Optional<ClockReading> began,
      long endedMillis,
      long observedSinceMillis,
      Optional<ClusterClock.RevokedRange> revoked) {}

  /** The end of the last range, in milliseconds since 1970; 0 if there is none. */
  long latestMillis() {
    return ranges.isEmpty() ? 0 : ranges.get(ranges.size() - 1).last().millis();
  }

  /** Whether the time of the newest reading is among the {@link #trusted} ones. */
  boolean isNewestTrusted() {
    return isOpen
        && !ranges.isEmpty()
        && trusted().stream()
            .anyMatch(it -> it.last().equals(ranges.get(ranges.size() - 1).last()));
  }

  /** Forgets the ranges that end before a segment, because their segments have expired. */
  TrustedTimes withoutRangesBefore(long segment) {
    return new TrustedTimes(
        ranges.stream().filter(it -> it.last().segment() >= segment).toList(), isOpen, revoked);
  }

  /** Adds the clock readings of the next segment, which has this number. */
  TrustedTimes after(long number, ArchiveSegment segment, RoundTimes round) {
    var next = new Builder(number, round);
    var writeMarkers = segment.writeMarkers();
    writeMarkers.forEach(next::addWrite);
    round.began().ifPresent(began -> next.addRound(began, segment.to(), writeMarkers.isEmpty()));
    next.dropShortestRanges();
    return new TrustedTimes(
        List.copyOf(next.result),
        next.isOpen,
        round.began().isPresent() ? round.revoked().or(() -> revoked) : revoked);
  }

  /** A mutable copy of the ranges, to which the readings of one segment are added. */
  private final class Builder {
    final Deque<TrustedTimeRange> result = new ArrayDeque<>(ranges);

    /** The number of that segment. */
    final long segment;

    final RoundTimes round;

    /** Revoked times that no earlier segment has dealt with. */
    final Optional<ClusterClock.RevokedRange> newlyRevoked;

    boolean isOpen = TrustedTimes.this.isOpen;

    Builder(long segment, RoundTimes round) {
      this.segment = segment;
      this.round = round;
      this.newlyRevoked = round.revoked().filter(it -> !revoked.equals(Optional.of(it)));
      var hasRevokedRanges =
          result.removeIf(it -> isRevoked(it.first().millis()) && isRevoked(it.last().millis()));
      var hasClockSteppedBack = isBeforeEndOfOpenRange(round.endedMillis() + SKEW_MILLIS);
      if (hasRevokedRanges || hasClockSteppedBack) {
        isOpen = false;
      }
    }

    private boolean isBeforeEndOfOpenRange(long millis) {
      return isOpen && !result.isEmpty() && millis < result.getLast().last().millis();
    }

    private boolean isRevoked(long millis) {
      return newlyRevoked
          .filter(it -> it.firstMillis() - SKEW_MILLIS <= millis)
          .filter(it -> millis <= it.lastMillis() + SKEW_MILLIS)
          .isPresent();
    }

    /** Adds the timestamp of a write. An implausible one ends the open range. */
    void addWrite(WriteMarker write) {
      var millis = write.time().millis();
      var isInFuture = millis > round.endedMillis() + SKEW_MILLIS;
      var hasSteppedBack = isBeforeEndOfOpenRange(millis + MAX_COMMIT_MILLIS);
      if (!write.time().isTrusted() || isInFuture || hasSteppedBack || isRevoked(millis)) {
        close();
      } else if (continuesOpenRange(millis)) {
        // The range must not pass the start of the round: a write that was acknowledged after that
        // may only be in the next segment.
        var complete =
            round.began().filter(ClockReading::isTrusted).map(ClockReading::millis).orElse(millis);
        extend(write.last(), Math.min(millis, complete));
      } else {
        begin(new ArchivePosition(segment, write.last(), millis));
      }
    }

    /**
     * Adds the time at which the round began, so that a range also grows while nothing is written.
     * Only a segment without writes may begin a range in this way: otherwise, {@code offset} may
     * include writes from after that time.
     */
    void addRound(ClockReading began, long offset, boolean hasNoWrites) {
      if (!began.isTrusted()) {
        close();
      } else if (continuesOpenRange(began.millis())) {
        extend(offset, began.millis());
      } else if (hasNoWrites) {
        begin(new ArchivePosition(segment, offset, began.millis()));
      }
    }

    /** A clock that keeps jumping could add a range in each round. The last range always stays. */
    void dropShortestRanges() {
      while (result.size() > MAX_RANGES) {
        result.remove(
            result.stream()
                .limit(result.size() - 1)
                .min(Comparator.comparingLong(TrustedTimeRange::lengthMillis))
                .orElseThrow());
      }
    }

    /** Whether a range is open, and no large jump can have gone unnoticed since its end. */
    private boolean continuesOpenRange(long millis) {
      if (!isOpen || result.isEmpty()) {
        return false;
      }
      var last = result.getLast().last().millis();
      var wasObserved = round.observedSinceMillis() <= last + SKEW_MILLIS;
      return wasObserved || millis <= last + MAX_UNOBSERVED_MILLIS;
    }

    /** Moves the end of the open range. Its time never moves back. */
    private void extend(long offset, long millis) {
      var open = result.removeLast();
      var last = new ArchivePosition(segment, offset, Math.max(millis, open.last().millis()));
      result.add(new TrustedTimeRange(open.first(), last));
    }

    private void begin(ArchivePosition first) {
      close();
      result.add(new TrustedTimeRange(first, first));
      isOpen = true;
    }

    /**
     * Ends the open range, and drops it if it has only just begun. While one node does not trust
     * its clock, trusted and uncertain writes alternate, and each pair would leave a useless range.
     */
    private void close() {
      if (isOpen
          && !result.isEmpty()
          && result.getLast().first().segment() == segment
          && result.getLast().lengthMillis() <= 2 * SKEW_MILLIS) {
        result.removeLast();
      }
      isOpen = false;
    }
  }

  /**
   * The times that a restore accepts: the parts of the ranges that no other range contradicts. A
   * time that lies in two ranges is ambiguous, and is removed from both.
   */
  List<TrustedTimeRange> trusted() {
    var accepted = new ArrayDeque<TrustedTimeRange>();
    ranges.forEach(it -> resolveStepBack(it, accepted));
    var trusted = new ArrayList<TrustedTimeRange>();
    for (var range : accepted) {
      // Times after the end of the newest range came from a clock that was ahead.
      var now = accepted.getLast().last().millis() + SKEW_MILLIS;
      var parts = range.between(Long.MIN_VALUE, now).stream();
      for (var other : accepted) {
        if (other != range && range.overlapMillis(other) > SKEW_MILLIS) {
          parts = parts.flatMap(part -> part.without(other));
        }
      }
      parts.forEach(trusted::add);
    }
    return trusted;
  }

  /**
   * Adds a range to the accepted ones, unless it is probably wrong. If it begins before their end,
   * the time has stepped back, so one side had a wrong clock. The new range replaces ranges that
   * begin after its own start, once it has lasted longer than they did. Otherwise it is added
   * beside them when it has lasted 15 minutes. Without that rule, a clock that was wrong for a
   * month would leave the next month uncertain.
   *
   * <p>Example: a node runs for 10 minutes with tomorrow's date, and restarts with the right one.
   * For 10 minutes, the new range is not accepted. Then it is the longer one, and replaces the
   * range of tomorrow.
   */
  private static void resolveStepBack(TrustedTimeRange next, Deque<TrustedTimeRange> accepted) {
    var begin = next.first().millis() + SKEW_MILLIS;
    if (accepted.isEmpty() || accepted.getLast().last().millis() <= begin) {
      accepted.add(next);
      return;
    }
    var contradicted = accepted.stream().filter(it -> it.last().millis() > begin).toList();
    if (contradicted.stream().allMatch(it -> it.first().millis() > begin)
        && next.lengthMillis()
            > contradicted.stream().mapToLong(TrustedTimeRange::lengthMillis).sum()) {
      accepted.removeAll(contradicted);
      accepted.add(next);
    } else if (next.lengthMillis() >= ClusterClock.SETTLING_TIME.toMillis()) {
      accepted.add(next);
    }
  }
}
