package io.pekkoraft.internal.ops.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Holds the time series of gauges whose values are polled periodically, and whose set of tags may
 * change between polls.
 *
 * <p>An update changes the value of an existing series in place. Micrometer's {@code MultiGauge}
 * would instead remove each series and add it again. A Prometheus scrape between these two steps
 * would miss the series, which resets the pending alerts for that series.
 */
final class PolledGauges {
  private final MeterRegistry registry;
  private final Map<RaftMeter, Map<Tags, Series>> byMeter = new EnumMap<>(RaftMeter.class);

  record Row(Tags tags, Number value) {}

  private record Series(Gauge gauge, AtomicReference<Number> value) {}

  PolledGauges(MeterRegistry registry) {
    this.registry = registry;
  }

  /** Sets the value of a gauge that has a single time series without tags. */
  void set(RaftMeter meter, Number value) {
    set(meter, List.of(new Row(Tags.empty(), value)));
  }

  /**
   * Sets all time series of a gauge, with one row for each series. New series are registered, and
   * existing series that have no row are removed.
   */
  void set(RaftMeter meter, List<Row> rows) {
    var series = byMeter.computeIfAbsent(meter, first -> new HashMap<>());
    var next = new HashMap<Tags, Series>();
    for (var row : rows) {
      var one = series.computeIfAbsent(row.tags(), tags -> register(meter, row));
      one.value().set(row.value());
      next.put(row.tags(), one);
    }
    series.keySet().removeAll(next.keySet());
    series.values().forEach(ended -> registry.remove(ended.gauge()));
    byMeter.put(meter, next);
  }

  private Series register(RaftMeter meter, Row row) {
    var value = new AtomicReference<>(row.value());
    return new Series(meter.gauge(registry, row.tags(), () -> value.get().doubleValue()), value);
  }
}
