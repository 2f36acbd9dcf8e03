package io.pekkoraft.bench.results;

import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.load.Workload.Operation;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.DoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/**
 * The medians of all runs.
 *
 * @param subject the system that is compared with the others
 * @param others the systems with which it is compared
 */
public record Summary(List<Run> runs, String subject, Collection<String> others) {
  /** The median and the range of some values. */
  public record Spread(double median, double lowest, double highest) {
    public static Spread of(double[] sorted) {
      var middle = sorted.length / 2;
      var median =
          sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
      return new Spread(median, sorted[0], sorted[sorted.length - 1]);
    }

    private static Optional<Spread> ofFinite(DoubleStream values) {
      var sorted = values.filter(Double::isFinite).sorted().toArray();
      return sorted.length == 0 ? Optional.empty() : Optional.of(of(sorted));
    }

    String format(DoubleFunction<String> number) {
      var range = " (" + number.apply(lowest) + " to " + number.apply(highest) + ")";
      return number.apply(median) + (lowest == highest ? "" : range);
    }
  }

  /** The runs of one system with one workload. */
  public record Series(String system, Workload workload) {}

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

  private Stream<Run> runs(Series series) {
    return runs.stream().filter(run -> series.equals(new Series(run.system(), run.workload())));
  }

  /** Empty if the metric was not measured. */
  public Optional<Spread> spread(Series series, Metric metric) {
    return Spread.ofFinite(runs(series).mapToDouble(run -> run.measurement().get(metric)));
  }

  public boolean hasFaults(Series series) {
    return runs(series).anyMatch(run -> !run.measurement().faults().isEmpty());
  }

  /**
   * The other system with the best median. Reads count only if none was served without a quorum.
   */
  public Optional<Series> best(Workload workload, Metric metric) {
    return others.stream()
        .filter(system -> workload.operation() != Operation.READ || !readsWithoutQuorum(system))
        .map(system -> new Series(system, workload))
        .filter(series -> spread(series, metric).isPresent())
        .reduce(
            (one, next) -> metric.isBetter(median(next, metric), median(one, metric)) ? next : one);
  }

  private double median(Series series, Metric metric) {
    return spread(series, metric).orElseThrow().median();
  }

  private boolean readsWithoutQuorum(String system) {
    return runs.stream()
        .filter(run -> run.system().equals(system))
        .anyMatch(run -> run.measurement().get(Metric.READS_WITHOUT_QUORUM) > 0);
  }

  /** Divides within each round, because the speed of a machine drifts between rounds. */
  public Optional<Spread> ratio(Series dividend, Series divisor, Metric metric) {
    return Spread.ofFinite(
        runs(dividend)
            .flatMapToDouble(run ->
                runs(divisor)
                    .filter(other -> other.round() == run.round())
                    .mapToDouble(
                        other -> run.measurement().get(metric) / other.measurement().get(metric))));
  }
}
