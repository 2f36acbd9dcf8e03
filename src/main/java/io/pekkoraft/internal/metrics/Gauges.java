package io.pekkoraft.internal.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The time series of one meter. An update changes their values in place. Micrometer's {@code
 * MultiGauge} would remove each series and add it again, and a scrape that misses it meanwhile
 * resets its pending alerts.
 */
final class Gauges {
  private final RaftMeter meter;
  private final MeterRegistry registry;
  private Map<Tags, Series> series = new HashMap<>();

  record Row(Tags tags, Number value) {}

  private record Series(Gauge gauge, AtomicReference<Number> value) {}

  Gauges(RaftMeter meter, MeterRegistry registry) {
    this.meter = meter;
    this.registry = registry;
  }

  /** Sets a single series without tags. */
  void set(Number value) {
    set(List.of(new Row(Tags.empty(), value)));
  }

  /** Removes the series that are not among the rows. */
  void set(List<Row> rows) {
    var next = new HashMap<Tags, Series>();
    for (var row : rows) {
      var one = series.computeIfAbsent(row.tags(), tags -> register(row));
      one.value().set(row.value());
      next.put(row.tags(), one);
    }
    series.keySet().removeAll(next.keySet());
    series.values().forEach(ended -> registry.remove(ended.gauge()));
    series = next;
  }

  private Series register(Row row) {
    var value = new AtomicReference<>(row.value());
    return new Series(meter.gauge(registry, row.tags(), () -> value.get().doubleValue()), value);
  }
}
