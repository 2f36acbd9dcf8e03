package io.pekkoraft.bench.results;

import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.load.Workload.Operation;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * The medians of all runs.
 *
 * @param subject the system that is compared with the others
 * @param others the systems with which it is compared
 */
public record Summary(List<Run> runs, String subject, Collection<String> others) {
  /** The median and the range of a metric over all runs of one system and workload. */
  public record Spread(double median, double lowest, double highest) {
    public static Spread of(double[] sorted) {
      var middle = sorted.length / 2;
      var median =
          sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
      return new Spread(median, sorted[0], sorted[sorted.length - 1]);
    }
  }

  /** A system with its median. */
  public record Best(String system, double median) {}

  /** The systems, in the order of their first measurement. */
  public List<String> systems() {
    return runs.stream().map(Run::system).distinct().toList();
  }

  /** The workloads for which the metric was measured, in the order of their measurement. */
  public List<Workload> workloads(Metric metric) {
    return runs.stream()
        .filter(run -> run.measurement().values().containsKey(metric))
        .map(Run::workload)
        .distinct()
        .toList();
  }

  /** The values of a system; empty if the metric was not measured. */
  public Optional<Spread> spread(String system, Workload workload, Metric metric) {
    var sorted =
        runs.stream()
            .filter(run -> run.system().equals(system) && run.workload().equals(workload))
            .map(run -> run.measurement().values().get(metric))
            .filter(value -> value != null && !value.isNaN())
            .mapToDouble(Double::doubleValue)
            .sorted()
            .toArray();
    return sorted.length == 0 ? Optional.empty() : Optional.of(Spread.of(sorted));
  }

  /** The best of the other systems. Reads count only if none was served without a quorum. */
  public Optional<Best> best(Workload workload, Metric metric) {
    return others.stream()
        .filter(system -> workload.operation() != Operation.READ || !readsWithoutQuorum(system))
        .flatMap(system ->
            spread(system, workload, metric).stream()
                .map(spread -> new Best(system, spread.median())))
        .reduce((one, next) -> metric.isBetter(next.median(), one.median()) ? next : one);
  }

  private boolean readsWithoutQuorum(String system) {
    return workloads(Metric.READS_WITHOUT_QUORUM).stream()
        .flatMap(workload -> spread(system, workload, Metric.READS_WITHOUT_QUORUM).stream())
        .anyMatch(reads -> reads.highest() > 0);
  }

  /** The subject's median, divided by that of the best other system. */
  public Optional<Double> ratio(Workload workload, Metric metric) {
    return spread(subject, workload, metric)
        .flatMap(own -> best(workload, metric).map(best -> own.median() / best.median()));
  }
}
