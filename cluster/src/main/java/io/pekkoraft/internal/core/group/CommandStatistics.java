package io.pekkoraft.internal.core.group;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.LongBinaryOperator;
import java.util.stream.IntStream;

/**
 * Statistics of the completed commands of one entity type, with a histogram of their latencies.
 * Here, a command is a write of a persistent entity through this library's Pekko Persistence
 * plugins; see {@link EntityTraffic}.
 *
 * <p>The histogram consists of 24 plain counters, which nodes can add, subtract and send as JSON.
 * HdrHistogram is not used because it would be an additional dependency.
 *
 * @param failures the number of commands that have failed or timed out
 * @param totalNanos the sum of all latencies, in nanoseconds
 * @param buckets the number of commands in each of the {@link #BUCKETS} latency ranges. The first
 *     range ends at 2^16 ns (66 µs), and each further range ends at twice its start. The last range
 *     also includes all longer latencies
 */
public record CommandStatistics(long failures, long totalNanos, List<Long> buckets) {
  static final int BUCKETS = 24;
  private static final int FIRST_BOUND_LOG2 = 16;

  public static final CommandStatistics NONE =
      new CommandStatistics(0, 0, Collections.nCopies(BUCKETS, 0L));

  public CommandStatistics {
    buckets = List.copyOf(buckets);
  }

  static int bucketOf(long nanos) {
    return Math.min(BUCKETS - 1, Long.SIZE - Long.numberOfLeadingZeros(nanos >> FIRST_BOUND_LOG2));
  }

  /** Returns the number of commands, including the failed commands. */
  public long commands() {
    return buckets.stream().mapToLong(Long::longValue).sum();
  }

  public CommandStatistics plus(CommandStatistics other) {
    return combine(other, Long::sum);
  }

  /**
   * Returns the statistics of the commands that have completed since {@code earlier}, which is an
   * earlier reading of the same counters. If a count has decreased, the counters must have been
   * reset in between, and these statistics are returned unchanged.
   */
  public CommandStatistics since(CommandStatistics earlier) {
    var difference = combine(earlier, (now, before) -> now - before);
    var wasReset = difference.failures < 0 || difference.buckets.stream().anyMatch(n -> n < 0);
    return wasReset ? this : difference;
  }

  private CommandStatistics combine(CommandStatistics other, LongBinaryOperator operator) {
    return new CommandStatistics(
        operator.applyAsLong(failures, other.failures),
        operator.applyAsLong(totalNanos, other.totalNanos),
        IntStream.range(0, BUCKETS)
            .mapToObj(i -> operator.applyAsLong(buckets.get(i), other.buckets.get(i)))
            .toList());
  }

  /**
   * Estimates a quantile of the latency by linear interpolation within the bucket that contains it.
   *
   * @param quantile the quantile, from 0 to 1
   * @return the estimated latency, or empty if no commands were counted
   */
  public Optional<Duration> quantile(double quantile) {
    var rank = quantile * commands();
    for (var i = 0; i < BUCKETS; i++) {
      long count = buckets.get(i);
      if (count > 0 && rank <= count) {
        var end = 1L << (FIRST_BOUND_LOG2 + i);
        var start = i == 0 ? 0 : end / 2;
        return Optional.of(Duration.ofNanos(start + (long) ((end - start) * rank / count)));
      }
      rank -= count;
    }
    return Optional.empty();
  }
}
