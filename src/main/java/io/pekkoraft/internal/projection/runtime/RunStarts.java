package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.projection.view.GapDetector;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.reader.NodeReaders;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Gives the queries of a run their {@link SourceStarts}. Only the first run of a generation usually
 * has to ask the store. Thread-safe.
 */
final class RunStarts {
  private final GapDetector.Beginning beginning;
  private final GapDetector gaps;
  private final RecordedSources sources;
  private final NodeReaders readers;

  /** By source. A start never changes once it is fixed. */
  private final Map<Feed, Long> known = new ConcurrentHashMap<>();

  RunStarts(
      ProjectionState begunIn,
      GapDetector.Beginning beginning,
      GapDetector gaps,
      RecordedSources sources,
      NodeReaders readers) {
    this.beginning = beginning;
    this.gaps = gaps;
    this.sources = sources;
    this.readers = readers;
    begunIn.gap().starts().forEach(start -> known.put(start.source(), start.offset()));
  }

  /**
   * The starts of the feeds of one query. A new start is fixed only after the feeds are recorded,
   * because from then on each removal waits for the projection.
   */
  CompletionStage<Map<Feed, Long>> of(List<Feed> query) {
    CompletionStage<?> fixed = CompletableFuture.completedStage(query);
    var unknown =
        query.stream().map(Feed::inAllSlices).filter(it -> !known.containsKey(it)).toList();
    if (!unknown.isEmpty()) {
      sources.add(query);
      sources.record();
      fixed = sources.recorded();
    }
    for (var source : unknown) {
      fixed =
          fixed
              .thenCompose(done -> gaps.fixStart(source, beginning, readers::currentOffset))
              .thenAccept(start -> known.put(source, start));
    }
    return fixed.thenApply(
        done ->
            query.stream().collect(Collectors.toMap(it -> it, it -> known.get(it.inAllSlices()))));
  }
}
