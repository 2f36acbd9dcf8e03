package io.pekkoraft.internal.eventstore.regroup;

import io.pekkoraft.internal.eventstore.regroup.SourceCopy.Round;

/**
 * Balances the copy of one old group against the application's writes to it. A copy at full speed
 * would slow the application. A copy that always gives way would never end, because each round must
 * first copy all that was written since the last one. So there are two stages:
 *
 * <ol>
 *   <li>When a round was slow and the application is writing, the copy pauses for up to a second,
 *       but only so long that the next round finds at most 2 MiB of writes. At 8 MiB/s that is 250
 *       ms, less the time of a round.
 *   <li>When the copy has been falling behind for 5 s, it stops pausing, and the writes are limited
 *       to 2 MiB for each round. The limit ends when they have used less than half of that for 5 s.
 * </ol>
 *
 * <p>Not thread-safe.
 */
final class CopyThrottle {
  /**
   * How much the application should write between two rounds. A round can copy four times as much.
   */
  static final int WRITE_BUDGET_BYTES = 2 << 20;

  /** The budget just before the seal, during which all requests wait for about two rounds. */
  static final int FINAL_WRITE_BUDGET_BYTES = WRITE_BUDGET_BYTES / 8;

  static final long SHORT_ROUND_MILLIS = 100;

  /** With longer rounds, the seal would be lifted before the last writes are copied. */
  private static final long LONG_ROUND_MILLIS = 1_000;

  /** A round that is slower, and not short, has waited behind the application's work. */
  private static final int UNHINDERED_BYTES_PER_MILLI = 8 << 10;

  /** The copy then pauses for this multiple of the excess. */
  private static final int YIELD_FACTOR = 8;

  private static final long MAX_YIELD_MILLIS = 1_000;

  /**
   * A round is also slow on a slow machine. So the pauses follow the load: beside 4 batches a
   * second they take at most a tenth of the time, and from 40 on, only the other limits apply.
   */
  private static final long YIELD_MILLIS_PER_BATCH = 25;

  /** An idle group may commit so many during a round, for its own bookkeeping. */
  private static final int IDLE_BATCHES = 2;

  private static final long LIMIT_AFTER_MILLIS = 5_000;

  /**
   * Rises while the copy falls behind, and sinks otherwise; from 0 to {@link #LIMIT_AFTER_MILLIS}.
   * The limit on writes begins at the upper bound and ends at 0, so that it does not flap.
   */
  private long behindMillis;

  private boolean limitsWrites;

  boolean limitsWrites() {
    return limitsWrites;
  }

  /**
   * Begins or ends the limit on writes, by the result of a round.
   *
   * @param cycleMillis the time since the round before it has ended
   * @param allowedBytes for the writes of a round, if they are limited
   */
  void roundEnded(Round round, long tookMillis, long cycleMillis, int allowedBytes) {
    var isTooLong = tookMillis > LONG_ROUND_MILLIS && round.writtenBytes() > 2 * allowedBytes;
    if (limitsWrites && round.writtenBytes() >= allowedBytes / 2) {
      behindMillis = LIMIT_AFTER_MILLIS;
    } else if (round.isBehind() || isTooLong) {
      behindMillis = Math.min(LIMIT_AFTER_MILLIS, behindMillis + cycleMillis);
      limitsWrites |= behindMillis == LIMIT_AFTER_MILLIS;
    } else {
      relax(cycleMillis);
    }
  }

  /** Counts a time in which a limit would have been of no use. */
  void relax(long millis) {
    behindMillis = Math.max(0, behindMillis - millis);
    limitsWrites &= behindMillis > 0;
  }

  /** How long the copy should pause for the application's sake; not positive if it need not. */
  static long yieldMillis(Round round, long tookMillis) {
    var unhindered = Math.max(SHORT_ROUND_MILLIS, round.gainedBytes() / UNHINDERED_BYTES_PER_MILLI);
    var forLoad = YIELD_MILLIS_PER_BATCH * (round.batches() - IDLE_BATCHES);
    return Math.min(Math.min(MAX_YIELD_MILLIS, forLoad), YIELD_FACTOR * (tookMillis - unhindered));
  }

  /** After a longer pause, the next round would find more than {@link #WRITE_BUDGET_BYTES}. */
  static long maxPauseMillis(Round round, long tookMillis, long cycleMillis) {
    return cycleMillis * WRITE_BUDGET_BYTES / Math.max(1, round.writtenBytes()) - tookMillis;
  }
}
