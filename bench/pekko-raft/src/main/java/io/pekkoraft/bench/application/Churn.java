package io.pekkoraft.bench.application;

import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import java.util.List;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.projection.ProjectionId;

/** 2 000 devices report in turns. A page has the ten that have been silent longest, by an index. */
record Churn(ActorSystem<?> system) {
  private static final int DEVICES = 2000;
  private static final int READS = 200;
  private static final ViewIndex<Long, Number> SEEN = ViewIndex.number("seen", row -> row);

  /** The times of a fresh view, of the first read after the updates, and of the following reads. */
  List<Views.Times> measure(String name, int updates) throws InterruptedException {
    var fresh = fill(name + "-fresh", DEVICES);
    var updated = fill(name, updates);
    IntStream.range(0, 10 * READS).forEach(warmUp -> nanosOfPage(fresh, DEVICES));
    var times = List.of(new Histogram(3), new Histogram(3), new Histogram(3));
    times.get(1).recordValue(nanosOfPage(updated, updates));
    for (var read = 0; read < READS; read++) {
      times.get(0).recordValue(nanosOfPage(fresh, DEVICES));
      times.get(2).recordValue(nanosOfPage(updated, updates));
    }
    return times.stream().map(Views.Times::of).toList();
  }

  private View<Long> fill(String name, int updates) throws InterruptedException {
    var view = View.of(name, Long.class).withIndex(SEEN);
    var projection =
        RaftProjection.exactlyOnce(
            ProjectionId.of(name, "all"),
            new Lookups.FirstRows(updates),
            view,
            (rows, first) ->
                IntStream.range(first, Math.min(updates, first + Lookups.ROWS_PER_ENVELOPE))
                    .forEach(report -> rows.put("device-" + report % DEVICES, (long) report)));
    new ObservedProjection<>(system, projection, first -> {})
        .stopAfter(
            first -> first + Lookups.ROWS_PER_ENVELOPE >= updates, ObservedProjection.PATIENCE);
    return view;
  }

  private long nanosOfPage(View<Long> view, int updates) {
    var reader = ViewReader.of(system, view);
    var began = System.nanoTime();
    var rows = reader.page(view.by(SEEN), 10).toCompletableFuture().join().rows();
    var nanos = System.nanoTime() - began;
    if (rows.size() != 10 || rows.get(0).value() != updates - DEVICES) {
      throw new IllegalStateException("After " + updates + " updates, the page is " + rows);
    }
    return nanos;
  }
}
