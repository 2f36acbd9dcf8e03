package io.pekkoraft.internal.core.common.settings;

import io.pekkoraft.PeerId;
import java.util.Collection;
import java.util.function.DoubleSupplier;

/**
 * Decides when a peer takes a snapshot, and how much of the log it keeps afterwards (§7).
 *
 * <p>The cost of a snapshot grows with the state. Writing a map of a million entries and reading it
 * back takes seconds, which is longer than a busy group needs for 100 000 commands. So the interval
 * grows in proportion to the last snapshot, which keeps the cost for each command constant (thesis
 * §5.1.3).
 *
 * @param maxEntries the number of applied entries after which a snapshot is taken; at least {@code
 *     minEntries}. If the last snapshot is larger than 1 MiB, this number applies to each 512 KiB
 * @param maxBytes the number of bytes of applied entries after which a snapshot is taken; at least
 *     1. If the last snapshot is larger than 1 MiB, the entries must also have 20 times its size,
 *     or fill half of the room for the log
 * @param minEntries the minimum number of applied entries between two snapshots: 1000, or {@code
 *     maxEntries} if that is lower. If the entries have at least 16 MiB, the peer's {@link
 *     #intervalFactor} lowers it. This minimum does not apply when the peer has to free memory,
 *     because its log or the memory budget of its node is full
 * @param keepBytes the maximum size in bytes of the entries before the snapshot that stay in the
 *     journal while another peer lacks them, so that this peer does not need the snapshot; at least
 *     0
 */
public record SnapshotPolicy(long maxEntries, long maxBytes, long minEntries, long keepBytes) {
  private static final long SMALL_SNAPSHOT_BYTES = 1 << 20;
  private static final int LOG_BYTES_PER_SNAPSHOT_BYTE = 20;
  private static final long SNAPSHOT_BYTES_PER_INTERVAL = 512 << 10;

  /** No {@link #intervalFactor} is smaller than this. */
  private static final double MIN_INTERVAL_FACTOR = 0.5;

  /** Half of the default for {@code maxBytes}, so the least at which that default takes effect. */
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
   * @param lastSnapshot 0 if there is no snapshot
   * @param logLimit the size of the log at which a leader rejects commands
   */
  public record Sizes(long lastSnapshot, long logLimit) {}

  /**
   * Whether a snapshot must be taken now.
   *
   * @param intervalFactor returns the peer's {@link #intervalFactor}. It is called only when a
   *     snapshot is nearly due
   * @param mustFreeMemory whether the peer has to free memory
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
   * With large commands, the minimum is the limit that the peers reach last, so it must differ
   * between them as well.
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
   * The room that the log needs beside a snapshot of this size. One half is for the entries until
   * the next snapshot is due, and the other half for those that arrive while it is written.
   */
  static long logBytesFor(long snapshotBytes) {
    return 2L * LOG_BYTES_PER_SNAPSHOT_BYTE * snapshotBytes;
  }

  /**
   * The factor by which a peer shortens its interval between snapshots, above 0.5 and at most 1.
   *
   * <p>All peers apply the same entries. With equal intervals, they would all write their snapshots
   * at the same time, and no quorum would run at full speed. So three voters use the factors 1,
   * 0.79 and 0.63. The ratios are irrational, so peers that have once taken a snapshot together,
   * for example after a new version, do not stay in step. A learner uses the factor 1.
   */
  public static double intervalFactor(PeerId peer, Collection<PeerId> voters) {
    if (!voters.contains(peer)) {
      return 1;
    }
    var rank = voters.stream().filter(voter -> voter.compareTo(peer) < 0).count();
    return StrictMath.pow(MIN_INTERVAL_FACTOR, (double) rank / voters.size());
  }

  /**
   * Whether a snapshot that {@link #isDue} should wait, unless memory is short, because it would
   * write many timers again for few entries. 100 000 timers take about 50 ms of processor time,
   * which a busy group would otherwise spend twice a second on each peer.
   *
   * @param timerBytes the size of the pending timers
   * @param intervalFactor as in {@link #isDue}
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
