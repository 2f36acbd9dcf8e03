package io.pekkoraft.internal.ops.status;

import io.pekkoraft.internal.core.group.CommandStatistics;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Converts the cumulative write counters of a node into its traffic over approximately the last 10
 * seconds, for the cluster status. It keeps the most recent samples of the counters, and subtracts
 * the oldest sample from the current values. This class is thread-safe.
 */
final class TrafficWindow {
  static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(2);
  private static final int SAMPLES = 5;

  private final Deque<Sample> samples = new ArrayDeque<>();

  private record Sample(long atNanos, Map<String, CommandStatistics> counters) {}

  /**
   * The recent traffic of one node.
   *
   * @param seconds the length of the period in which the traffic was counted
   * @param byType the statistics for that period, by entity type
   */
  record Recent(double seconds, Map<String, CommandStatistics> byType) {
    private double rate(long count) {
      return count / Math.max(1, seconds);
    }
  }

  /**
   * Records a sample of the counters. Call this method once before the first call of {@link
   * #recent}, and then once every {@link #SAMPLE_INTERVAL}.
   */
  synchronized void sample(long nowNanos, Map<String, CommandStatistics> counters) {
    samples.addLast(new Sample(nowNanos, counters));
    if (samples.size() > SAMPLES) {
      samples.removeFirst();
    }
  }

  synchronized Recent recent(long nowNanos, Map<String, CommandStatistics> counters) {
    var oldest = samples.getFirst();
    var byType = new TreeMap<>(counters);
    byType.replaceAll(
        (type, now) -> now.since(oldest.counters().getOrDefault(type, CommandStatistics.NONE)));
    return new Recent((nowNanos - oldest.atNanos()) / 1e9, byType);
  }

  /**
   * Returns the traffic of the whole cluster, sorted by entity type. The rates of the nodes are
   * added, and their latency histograms are merged.
   */
  static List<ClusterStatus.Traffic> sum(Collection<Recent> nodes) {
    return nodes.stream()
        .flatMap(node -> node.byType().keySet().stream())
        .distinct()
        .sorted()
        .map(type -> sum(nodes, type))
        .toList();
  }

  private static ClusterStatus.Traffic sum(Collection<Recent> nodes, String type) {
    var all = CommandStatistics.NONE;
    var commands = 0.0;
    var failures = 0.0;
    for (var node : nodes) {
      var traffic = node.byType().getOrDefault(type, CommandStatistics.NONE);
      all = all.plus(traffic);
      commands += node.rate(traffic.commands());
      failures += node.rate(traffic.failures());
    }
    return new ClusterStatus.Traffic(
        type, commands, failures, all.quantile(0.5), all.quantile(0.99));
  }
}
