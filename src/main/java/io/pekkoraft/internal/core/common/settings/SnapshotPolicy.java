package io.pekkoraft.internal.core.common.settings;

import io.pekkoraft.PeerId;
import java.util.Collection;
import java.util.function.DoubleSupplier;

/**
 * Decides when a peer takes a snapshot, and how much of the log it keeps afterward (§7).
 *
 * <p>The cost of a snapshot grows with the state. The interval between snapshots therefore grows in
 * proportion to the size of the last snapshot, which keeps the cost per command constant (thesis
 * §5.1.3).
 *
 * <p>The <em>applied entries</em> are the entries that the peer has applied since its last
 * snapshot. A snapshot is due when they reach both {@code minEntries} and one of the two thresholds
 * that {@code maxEntries} and {@code maxBytes} define. Each peer multiplies both thresholds by its
 * own {@link #intervalFactor}, so that the peers take their snapshots at different times. A peer
 * also takes snapshots regardless of this policy, for example at an operator's request.
 *
 * @param maxEntries the number of applied entries after which a snapshot is taken; at least {@code
 *     minEntries}. If the last snapshot is larger than 1 MiB, the threshold is this number of
 *     entries for each 512 KiB of that snapshot
 * @param maxBytes the total size of the applied entries after which a snapshot is taken; at least
 *     1. If the last snapshot is larger than 1 MiB, this threshold is raised to 20 times the size
 *     of that snapshot, but is not raised beyond half of {@link Sizes#logLimit}
 * @param minEntries the minimum number of applied entries between two snapshots: 1000, or {@code
 *     maxEntries} if that is lower. If the entries total at least 16 MiB, the minimum is multiplied
 *     by the peer's {@link #intervalFactor}. The minimum does not apply when the peer has to free
 *     memory, for example because its in-memory log has reached its limit, or because the logs of
 *     all peers on its node use too much memory
 * @param keepBytes the maximum size in bytes of the entries before the snapshot that stay on disk
 *     while another peer is missing them, so that the other peer can catch up without the snapshot;
 *     at least 0. A leader may keep more for a follower that is catching up from an earlier
 *     snapshot
 */
public record SnapshotPolicy(long maxEntries, long maxBytes, long minEntries, long keepBytes) {
  private static final long SMALL_SNAPSHOT_BYTES = 1 << 20;
  private static final int LOG_BYTES_PER_SNAPSHOT_BYTE = 20;
  private static final long SNAPSHOT_BYTES_PER_INTERVAL = 512 << 10;

  /** The lower bound of {@link #intervalFactor}. */
  private static final double MIN_INTERVAL_FACTOR = 0.5;

  /**
   * The total size of the applied entries at or above which {@code minEntries} is multiplied by the
   * peer's {@link #intervalFactor}. The value is the default of {@code maxBytes} multiplied by
   * {@link #MIN_INTERVAL_FACTOR}. With that default, no peer has a size threshold below this value.
   */
  private static final long LARGE_LOG_BYTES = 16 << 20;

  private static final long FEW_TIMER_BYTES = 1 << 20;
  private static final int LOG_BYTES_PER_TIMER_BYTE = 8;

  public SnapshotPolicy {
    if (maxEntries < 1 || keepBytes < 0) {
      throw new IllegalArgumentException(
          "pekko-raft.snapshots: max-entries must be at least 1, and keep-size at least 0, but"
              + " max-entries = "
              + maxEntries
              + " and keep-size = "
              + keepBytes
              + ".");
    }
  }

  /**
   * The number of entries that a peer has applied since its last snapshot, and their serialized
   * size.
   */
  public record AppliedEntries(long count, long bytes) {}

  /**
   * The sizes on which the interval between two snapshots depends, in bytes.
   *
   * @param lastSnapshot the size of the last snapshot, or 0 if there is no snapshot
   * @param logLimit the size of the log at which a leader rejects commands
   */
  public record Sizes(long lastSnapshot, long logLimit) {}

  /**
   * Returns true if a snapshot is due.
   *
   * @param intervalFactor supplies the peer's {@link #intervalFactor}. It is called only when the
   *     applied entries have reached at least half of {@code minEntries} or of one of the
   *     thresholds
   * @param mustFreeMemory true if the peer has to free memory. A snapshot is then due as soon as
   *     one entry has been applied
   */
  public boolean isDue(
      AppliedEntries applied, Sizes sizes, DoubleSupplier intervalFactor, boolean mustFreeMemory) {
    if (applied.count() < (mustFreeMemory ? 1 : minEntriesFor(applied, intervalFactor))) {
      return false;
    }
    var elapsed = elapsedPartOfInterval(applied, sizes);
    return mustFreeMemory
        || elapsed >= MIN_INTERVAL_FACTOR && elapsed >= intervalFactor.getAsDouble();
  }

  /**
   * Returns the minimum number of applied entries before the next snapshot. With large commands,
   * the peers exceed {@code maxBytes} before they have applied {@code minEntries} entries, so
   * {@code minEntries} normally decides when the snapshot is taken. It is then scaled by the peer's
   * {@link #intervalFactor} like the other thresholds, so that the peers do not all take their
   * snapshots at the same time.
   */
  private double minEntriesFor(AppliedEntries applied, DoubleSupplier intervalFactor) {
    var isNearlyReached =
        applied.count() < minEntries && applied.count() >= minEntries * MIN_INTERVAL_FACTOR;
    return isNearlyReached && applied.bytes() >= LARGE_LOG_BYTES
        ? minEntries * intervalFactor.getAsDouble()
        : minEntries;
  }

  private double elapsedPartOfInterval(AppliedEntries applied, Sizes sizes) {
    double entries = maxEntries;
    double bytes = maxBytes;
    if (sizes.lastSnapshot() > SMALL_SNAPSHOT_BYTES) {
      entries *= (double) sizes.lastSnapshot() / SNAPSHOT_BYTES_PER_INTERVAL;
      bytes = Math.max(bytes, Math.min(logBytesFor(sizes.lastSnapshot()), sizes.logLimit()) / 2.0);
    }
    return Math.max(applied.count() / entries, applied.bytes() / bytes);
  }

  /**
   * Returns the log capacity in bytes that a peer needs if its snapshots have the size {@code
   * snapshotBytes}. One half holds the entries until the next snapshot is due, and the other half
   * holds the entries that arrive while that snapshot is being written.
   */
  static long logBytesFor(long snapshotBytes) {
    return 2L * LOG_BYTES_PER_SNAPSHOT_BYTE * snapshotBytes;
  }

  /**
   * Returns the factor by which a peer shortens its interval between snapshots. The factor is
   * greater than 0.5 and at most 1.
   *
   * <p>All peers apply the same entries. With equal intervals, they would all write their snapshots
   * at the same time, and no quorum would run at full speed. Each voter therefore has a different
   * factor: three voters use 1, 0.79 and 0.63. A learner uses the factor 1.
   *
   * <p>Sometimes all peers do take a snapshot at the same entry, for example when the group
   * switches to a new version of its state machine. The ratios between the voters' factors are
   * irrational, so their later snapshots do not coincide regularly.
   */
  public static double intervalFactor(PeerId peer, Collection<PeerId> voters) {
    if (!voters.contains(peer)) {
      return 1;
    }
    var rank = voters.stream().filter(voter -> voter.compareTo(peer) < 0).count();
    return StrictMath.pow(MIN_INTERVAL_FACTOR, (double) rank / voters.size());
  }

  /**
   * Returns true if a snapshot that {@linkplain #isDue is due} should be postponed, because the
   * pending timers are large. A pending timer is a command that the state machine has scheduled for
   * later, and each snapshot contains all pending timers. If the timers exceed 1 MiB, the snapshot
   * waits until the applied entries reach 8 times the size of the timers, multiplied by the peer's
   * {@link #intervalFactor}. The caller ignores the result if the peer has to free memory.
   *
   * <p>Without the postponement, the peers of a busy group would write all timers again and again.
   * Writing 100 000 timers takes about 50 ms of processor time.
   *
   * @param timerBytes the size of the pending timers in bytes
   * @param intervalFactor supplies the peer's {@link #intervalFactor}, as in {@link #isDue}
   */
  public static boolean waitsForTimers(
      AppliedEntries applied, long timerBytes, DoubleSupplier intervalFactor) {
    if (timerBytes <= FEW_TIMER_BYTES) {
      return false;
    }
    var elapsed = (double) applied.bytes() / (LOG_BYTES_PER_TIMER_BYTE * timerBytes);
    return elapsed < MIN_INTERVAL_FACTOR || elapsed < intervalFactor.getAsDouble();
  }
}
