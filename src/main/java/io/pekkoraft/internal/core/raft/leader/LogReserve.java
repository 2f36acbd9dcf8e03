package io.pekkoraft.internal.core.raft.leader;

import java.time.Duration;

/**
 * Rations the space beyond the limit of a log whose snapshots fail. If the state has outgrown the
 * heap or the disk, only a command that deletes data lets a snapshot succeed again, so a full log
 * must not reject all commands.
 *
 * <p>The leader cannot know which commands delete data, but a command such as "delete this prefix"
 * is small. This token bucket therefore admits few bytes, of any command. Its capacity and its rate
 * shrink with the free space, so that an application that keeps writing cannot use the space up
 * before an operator acts.
 */
final class LogReserve {
  private static final double BURST_SHARE = 1.0 / 256;
  private static final double SHARE_PER_NANO = 1.0 / Duration.ofDays(7).toNanos();

  /** The memory that an entry needs besides its command. */
  private static final int ENTRY_BYTES = 32;

  /** The bytes that were admitted and have not been earned back by waiting. */
  private double debt;

  private long updatedAtNanos;

  /** Returns true if a command of {@code size} bytes may use a part of {@code freeBytes} now. */
  boolean tryTake(int size, long freeBytes, long nowNanos) {
    if (freeBytes <= 0) {
      return false;
    }
    if (debt > 0) {
      debt = Math.max(0, debt - (nowNanos - updatedAtNanos) * SHARE_PER_NANO * freeBytes);
    }
    updatedAtNanos = nowNanos;
    // Earlier admissions have shrunk the bucket, which must not delay the next command further.
    debt = Math.min(debt, freeBytes * BURST_SHARE);
    if (debt + size + ENTRY_BYTES > freeBytes * BURST_SHARE) {
      return false;
    }
    debt += size + ENTRY_BYTES;
    return true;
  }
}
