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
 * Records the times on which a point-in-time restore from the backup archive can rely. This record
 * is part of the {@link ArchiveCatalog}, which the {@link Archiver} uploads with each segment (the
 * writes of one upload round).
 *
 * <p>Writes are ordered by their offsets (their positions in the order of all writes to the event
 * store), but an operator asks for a time. The simple approach, stopping at the first write with a
 * later timestamp, fails if a clock was wrong. For example, at 10:30 the clocks jump an hour ahead,
 * and at 10:35 they are set back. The writes in between have timestamps from 11:30 on. A restore to
 * 10:45 would stop at the first of these writes, and silently lose 15 minutes.
 *
 * <p>This class therefore divides the archive into {@link TrustedTimeRange}s, in each of which the
 * time ran normally. Both ends of a range have a time and an offset. In the example, the ranges are
 * "until 10:30" and "from 10:35". A restore to 10:45 looks for its last write only in the second
 * range, and includes all writes before that write. A restore to 10:32 is rejected, because that
 * time is <em>uncertain</em>.
 *
 * <p>The class works in two stages:
 *
 * <ol>
 *   <li>{@link #after} adds the clock readings of each new segment: the timestamp of each write,
 *       and the start time of the archiver's round. The last range is called <em>open</em> as long
 *       as readings can extend it. The range is closed, for example, if a reading is untrusted, if
 *       the time has stepped back, or if all nodes were down for more than a minute. The {@link
 *       ClusterClock} marks a reading as untrusted if no majority of the nodes agrees on the time,
 *       and may also do so if the clocks have recently jumped.
 *   <li>{@link #trusted} resolves contradictions between the ranges. Contradictions arise because a
 *       process that starts with a wrong clock observes no jump, and therefore trusts that clock.
 * </ol>
 *
 * @param ranges the ranges in the order in which they were recorded, at most {@link #MAX_RANGES}.
 *     Their times may overlap or descend, so restores use {@link #trusted} instead
 * @param isOpen whether the next reading may extend the last range
 * @param revoked the latest period that the clock first trusted and later found to be wrong, and
 *     whose ranges have been removed. The period is remembered so that its ranges are removed only
 *     once, because the same times may occur again on a correct clock
 */
record TrustedTimes(
    @JsonProperty("stretches") List<TrustedTimeRange> ranges,
    boolean isOpen,
    @JsonProperty("refuted") Optional<ClusterClock.RevokedRange> revoked) {
  static final TrustedTimes EMPTY = new TrustedTimes(List.of(), false, Optional.empty());

  /**
   * The bound on the difference between trusted clock readings that are taken at the same moment on
   * different nodes.
   */
  static final long SKEW_MILLIS = ClusterClock.MAX_SKEW.toMillis();

  /**
   * The longest delay between a write's timestamp and its commit that is regarded as normal. A
   * write receives its timestamp before it commits, so it can reach the archive after later clock
   * readings. Up to this delay, that is attributed to a slow commit rather than to a clock that has
   * stepped back.
   */
  static final long MAX_COMMIT_MILLIS = 60_000;

  /**
   * The maximum number of ranges. This limits the size of the catalog, which is uploaded with each
   * segment.
   */
  static final int MAX_RANGES = 512;

  /**
   * The longest downtime of all nodes that a range may span. The limit is needed because, after a
   * restart, an hour of downtime looks the same as a clock that was set an hour ahead.
   */
  private static final long MAX_UNOBSERVED_MILLIS = 60_000;

  /**
   * The readings of the archiver's own clock during the upload round that built a segment.
   *
   * @param began the reading from before the archiver asked the Raft groups of the event store for
   *     their new writes. All writes that were acknowledged by then are at or before the end of the
   *     segment. Empty if the segment is partial, which means that it may leave some of those
   *     writes to the next segment
   * @param endedMillis the time after the archiver fetched the writes. It is a {@linkplain
   *     ClusterClock#baselineMicros baseline time}, which advances with the monotonic clock and
   *     normally ignores a jump of the wall clocks for 15 minutes. A write's timestamp is regarded
   *     as wrong if it is later than {@code endedMillis} plus the clock skew
   * @param observedSinceMillis the time since which at least one node has always been running, and
   *     would have noticed a clock jump
   * @param revoked the latest period that the clock first trusted and later found to be wrong
   */
  record RoundTimes(
      Optional<ClockReading> began,
      long endedMillis,
      long observedSinceMillis,
      Optional<ClusterClock.RevokedRange> revoked) {}

  /**
   * Returns the end time of the last range in milliseconds since 1970, or 0 if there are no ranges.
   */
  long latestMillis() {
    return ranges.isEmpty() ? 0 : ranges.get(ranges.size() - 1).last().millis();
  }

  /**
   * Returns true if the next clock reading may extend the last range, and the end of that range is
   * {@link #trusted}.
   */
  boolean isNewestTrusted() {
    return isOpen
        && !ranges.isEmpty()
        && trusted().stream()
            .anyMatch(it -> it.last().equals(ranges.get(ranges.size() - 1).last()));
  }

  /**
   * Returns a copy without the ranges that end before {@code segment}. This is used when the
   * earlier segments have expired.
   */
  TrustedTimes withoutRangesBefore(long segment) {
    return new TrustedTimes(
        ranges.stream().filter(it -> it.last().segment() >= segment).toList(), isOpen, revoked);
  }

  /**
   * Returns a copy to which the clock readings of the next segment have been added.
   *
   * @param number the number of that segment
   */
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

  /** A mutable copy of the ranges, to which the clock readings of one segment are added. */
  private final class Builder {
    final Deque<TrustedTimeRange> result = new ArrayDeque<>(ranges);

    /** The number of the segment whose readings are being added. */
    final long segment;

    final RoundTimes round;

    /**
     * The period that the clock has found to be wrong, unless an earlier segment has already
     * recorded that period in {@link TrustedTimes#revoked}.
     */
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

    /**
     * Adds the timestamp of a write. A timestamp that is untrusted or implausible closes the open
     * range.
     */
    void addWrite(WriteMarker write) {
      var millis = write.time().millis();
      var isInFuture = millis > round.endedMillis() + SKEW_MILLIS;
      var hasSteppedBack = isBeforeEndOfOpenRange(millis + MAX_COMMIT_MILLIS);
      if (!write.time().isTrusted() || isInFuture || hasSteppedBack || isRevoked(millis)) {
        close();
      } else if (continuesOpenRange(millis)) {
        // If the round has a trusted start time, do not extend the range beyond it. A write that
        // was acknowledged after that time may not be archived until the next segment.
        var complete =
            round.began().filter(ClockReading::isTrusted).map(ClockReading::millis).orElse(millis);
        extend(write.last(), Math.min(millis, complete));
      } else {
        begin(new ArchivePosition(segment, write.last(), millis));
      }
    }

    /**
     * Adds the time at which the round started, so that a range also grows while nothing is
     * written.
     *
     * <p>The time is recorded together with the offset at which the segment ends, although some of
     * the segment's writes may be later than that time. A segment with writes therefore must not
     * start a new range here. A restore to a time in a range includes all writes up to the range's
     * first offset, whatever their timestamps, so it would include those later writes. Extending
     * the open range is safe, because the range's last offset only limits where a restore searches
     * for its last write.
     *
     * @param offset the offset at which the segment ends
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

    /**
     * Removes the shortest ranges until at most {@link TrustedTimes#MAX_RANGES} remain, because a
     * clock that keeps jumping could add a range in each round. The last range is always kept.
     */
    void dropShortestRanges() {
      while (result.size() > MAX_RANGES) {
        result.remove(
            result.stream()
                .limit(result.size() - 1)
                .min(Comparator.comparingLong(TrustedTimeRange::lengthMillis))
                .orElseThrow());
      }
    }

    /**
     * Returns true if a range is open, and no large clock jump can have gone unnoticed between the
     * end of that range and {@code millis}.
     */
    private boolean continuesOpenRange(long millis) {
      if (!isOpen || result.isEmpty()) {
        return false;
      }
      var last = result.getLast().last().millis();
      var wasObserved = round.observedSinceMillis() <= last + SKEW_MILLIS;
      return wasObserved || millis <= last + MAX_UNOBSERVED_MILLIS;
    }

    /**
     * Moves the end of the open range to the given offset and time. The end time never moves back.
     */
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
     * Closes the open range, and removes it if it started in this segment and is no longer than
     * twice the clock skew. Writes receive their timestamps on several nodes. While one of these
     * nodes does not trust its clock, trusted and untrusted timestamps alternate, and each trusted
     * timestamp would otherwise leave a useless short range behind.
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
   * Returns the times to which a restore may go, which are the parts of the ranges that no other
   * range contradicts. First, {@link #resolveStepBack} drops the ranges whose times are probably
   * wrong. The remaining ranges are called <em>accepted</em>. If two accepted ranges overlap by
   * more than the clock skew, the times in the overlap are ambiguous, and are removed from both
   * ranges.
   */
  List<TrustedTimeRange> trusted() {
    var accepted = new ArrayDeque<TrustedTimeRange>();
    ranges.forEach(it -> resolveStepBack(it, accepted));
    var trusted = new ArrayList<TrustedTimeRange>();
    for (var range : accepted) {
      // Cut off the times that are more than the clock skew after the end of the last accepted
      // range, because they came from a clock that was ahead.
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
   * Adds the range {@code next} to the accepted ranges, unless its times are probably wrong.
   *
   * <p>If {@code next} starts more than the clock skew before the last accepted range ends, the
   * time has stepped back, so the clock was wrong either before or after the step. The accepted
   * ranges that end more than the skew after the start of {@code next} are called
   * <em>contradicted</em>. If all contradicted ranges also start more than the skew after the start
   * of {@code next}, then {@code next} replaces them once it has lasted longer than they did
   * together. If {@code next} does not replace them but has lasted at least 15 minutes, it is
   * accepted in addition to them. Without the 15-minute rule, the correct times that follow a month
   * with a wrong clock would not be accepted for another month.
   *
   * <p>For example, a node runs for 10 minutes with tomorrow's date, and then restarts with the
   * correct date. For the first 10 minutes, the new range is not accepted. After that it is the
   * longer range, and replaces the range with tomorrow's date.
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
