package io.pekkoraft.bench.results;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The values of one run. Its metrics depend on the measured operation. */
public record Measurement(Map<Metric, Double> values) {
  public Measurement() {
    this(Map.of());
  }

  public Measurement with(Metric metric, double value) {
    var all = new EnumMap<Metric, Double>(Metric.class);
    all.putAll(values);
    all.put(metric, value);
    return new Measurement(all);
  }

  public double get(Metric metric) {
    return values.getOrDefault(metric, Double.NaN);
  }

  /** The reasons why this run is invalid, if any. */
  public List<String> faults() {
    return Arrays.stream(Metric.values())
        .filter(metric -> metric.isFault() && get(metric) > 0)
        .map(metric -> metric.title() + ": " + metric.format(get(metric)))
        .toList();
  }

  /** Reads the result of {@link #toString}. */
  public static Measurement parse(String text) {
    return new Measurement(
        Arrays.stream(text.split(" "))
            .map(value -> value.split("="))
            .collect(
                Collectors.toMap(
                    parts -> Metric.valueOf(parts[0]), parts -> Double.valueOf(parts[1]))));
  }

  @Override
  public String toString() {
    return values.entrySet().stream()
        .map(value -> value.getKey() + "=" + value.getValue())
        .collect(Collectors.joining(" "));
  }
}
