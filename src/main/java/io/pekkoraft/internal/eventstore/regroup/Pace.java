package io.pekkoraft.internal.eventstore.regroup;

import io.pekkoraft.internal.eventstore.regroup.SourceCopy.Round;

/**
 * Decides which of the two yields: the copy of an old group, or the writes to it.
 *
 * <p>A round copies all writes since the last one before any further keys. At 24 MiB/s, a pause of
 * a second would make the next round long, and cause the next pause. So the pauses shrink as the
 * writes grow. If the copy stays behind without any pause, it limits the writes. Not thread-safe.
 */
final class Pace {
  /** The writes that a round should find. It can copy four times as much. */
  static final int WRITTEN_BYTES = 2 << 20;

  /** The same before the seal, when all requests will wait for about two rounds. */
  static final int LAST_WRITTEN_BYTES = WRITTEN_BYTES / 8;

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

  private static final long PATIENCE_MILLIS = 5_000;

  /** Rises while the copy is behind. The limit begins at the patience, and ends at 0. */
  private long behindMillis;

  private boolean limitsWrites;

  boolean limitsWrites() {
    return limitsWrites;
  }

  /**
   * @param cycleMillis the time since the round before it has ended
   * @param allowedBytes for the writes of a round, if they are limited
   */
  void ended(Round round, long tookMillis, long cycleMillis, int allowedBytes) {
    var isTooLong = tookMillis > LONG_ROUND_MILLIS && round.writtenBytes() > 2 * allowedBytes;
    if (limitsWrites && round.writtenBytes() >= allowedBytes / 2) {
      behindMillis = PATIENCE_MILLIS;
    } else if (round.isBehind() || isTooLong) {
      behindMillis = Math.min(PATIENCE_MILLIS, behindMillis + cycleMillis);
      limitsWrites |= behindMillis == PATIENCE_MILLIS;
    } else {
      relax(cycleMillis);
    }
  }

  /** Counts a time in which a limit would have been of no use. */
  void relax(long millis) {
    behindMillis = Math.max(0, behindMillis - millis);
    limitsWrites &= behindMillis > 0;
  }

  /** For how long the copy would like to yield after a round; not positive if it need not. */
  static long yieldMillis(Round round, long tookMillis) {
    var unhindered = Math.max(SHORT_ROUND_MILLIS, round.gainedBytes() / UNHINDERED_BYTES_PER_MILLI);
    var forLoad = YIELD_MILLIS_PER_BATCH * (round.batches() - IDLE_BATCHES);
    return Math.min(Math.min(MAX_YIELD_MILLIS, forLoad), YIELD_FACTOR * (tookMillis - unhindered));
  }

  /** After a longer pause, the next round would find more than {@link #WRITTEN_BYTES}. */
  static long affordableMillis(Round round, long tookMillis, long cycleMillis) {
    return cycleMillis * WRITTEN_BYTES / Math.max(1, round.writtenBytes()) - tookMillis;
  }
}
