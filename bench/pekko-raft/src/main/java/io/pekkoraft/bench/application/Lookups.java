package io.pekkoraft.bench.application;

import io.pekkoraft.bench.application.RaftViewStore.Counter;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Source;

/** Compares lookups in a small and a large view. The counter of each row is the row's number. */
record Lookups(ActorSystem<?> system, int largeRows) {
  static final int SMALL_ROWS = 1000;
  static final int ROWS_PER_ENVELOPE = 100;

  /** Fills both views, and checks all their rows. */
  void fill() throws InterruptedException {
    fill(SMALL_ROWS);
    fill(largeRows);
  }

  private void fill(int size) throws InterruptedException {
    var view = viewOf(size);
    var projection =
        RaftProjection.exactlyOnce(
            ProjectionId.of(view.name(), "all"),
            new FirstRows(size),
            view,
            (rows, first) ->
                IntStream.range(first, Math.min(size, first + ROWS_PER_ENVELOPE))
                    .forEach(number -> rows.put(keyOf(number), new Counter(number))));
    new ObservedProjection<>(system, projection, first -> {})
        .stopAfter(first -> first + ROWS_PER_ENVELOPE >= size, ObservedProjection.PATIENCE);
    int correct =
        ViewReader.of(system, view).stream(view.byKey())
            .filter(row -> row.key().equals(keyOf(row.value().cents())))
            .runFold(0, (count, row) -> count + 1, system)
            .toCompletableFuture()
            .join();
    if (correct != size) {
      throw new IllegalStateException("View " + view + " has " + correct + " correct rows.");
    }
  }

  /** Reads from both views in turn, one row at a time. The small view's times come first. */
  List<Views.Times> measure(Duration duration) {
    var small = new Histogram(3);
    var large = new Histogram(3);
    for (var began = System.nanoTime(); System.nanoTime() - began < duration.toNanos(); ) {
      small.recordValue(nanosOfLookup(SMALL_ROWS));
      large.recordValue(nanosOfLookup(largeRows));
    }
    return List.of(Views.Times.of(small), Views.Times.of(large));
  }

  /** Reads 100 rows of the large view one after the other, and 100 others at once, in turns. */
  List<Views.Times> measureLists(Duration duration) {
    var reader = ViewReader.of(system, viewOf(largeRows));
    var single = new Histogram(3);
    var list = new Histogram(3);
    for (var began = System.nanoTime(); System.nanoTime() - began < duration.toNanos(); ) {
      single.recordValue(IntStream.range(0, 100).mapToLong(it -> nanosOfLookup(largeRows)).sum());
      var keys =
          ThreadLocalRandom.current()
              .ints(0, largeRows)
              .distinct()
              .limit(100)
              .mapToObj(Lookups::keyOf)
              .toList();
      var asked = System.nanoTime();
      var rows = reader.getAll(keys).toCompletableFuture().join();
      list.recordValue(System.nanoTime() - asked);
      if (!rows.values().stream().map(it -> keyOf(it.cents())).toList().equals(keys)) {
        throw new IllegalStateException("The rows of " + keys + " are " + rows);
      }
    }
    return List.of(Views.Times.of(single), Views.Times.of(list));
  }

  private long nanosOfLookup(int size) {
    var reader = ViewReader.of(system, viewOf(size));
    var number = ThreadLocalRandom.current().nextInt(size);
    var began = System.nanoTime();
    var row = reader.get(keyOf(number)).toCompletableFuture().join();
    var nanos = System.nanoTime() - began;
    if (!row.equals(Optional.of(new Counter(number)))) {
      throw new IllegalStateException("Row " + number + " of " + size + " is " + row);
    }
    return nanos;
  }

  private static View<Counter> viewOf(int size) {
    return View.of("rows-" + size, Counter.class);
  }

  private static String keyOf(long number) {
    return "row-" + number;
  }

  /**
   * Each envelope is the number of its first row. The projection runs once, so it never resumes.
   */
  static final class FirstRows extends SourceProvider<Integer, Integer> {
    private final int size;

    FirstRows(int size) {
      this.size = size;
    }

    @Override
    public CompletionStage<Source<Integer, NotUsed>> source(
        Supplier<CompletionStage<Optional<Integer>>> offset) {
      return CompletableFuture.completedFuture(
          Source.range(0, size - 1, ROWS_PER_ENVELOPE).concat(Source.never()));
    }

    @Override
    public Integer extractOffset(Integer first) {
      return first;
    }

    @Override
    public long extractCreationTime(Integer first) {
      return 0;
    }
  }
}
