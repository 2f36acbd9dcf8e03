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
 * Provides the <em>start</em> of each feed to the queries of a {@link ProjectionRun} (one execution
 * of a projection instance). A feed is what one query reads, such as the events of one tag or
 * entity type. Its start is an offset in the event store: the projection receives no event of an
 * entity that an operator deleted as a whole at or before that offset. {@link SourceStarts}
 * explains why.
 *
 * <p>A start is stored once per build of the projection (its offsets and rows since its creation or
 * the last rebuild), so usually only the first run of a build has to send a request to the store.
 * This class is thread-safe.
 */
final class RunStarts {
  private final GapDetector.Beginning beginning;
  private final GapDetector gaps;
  private final RecordedSources sources;
  private final NodeReaders readers;

  /**
   * The known starts, by tag or entity type (a feed over all slices). They can be cached because a
   * start never changes once it is stored.
   */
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
   * Returns the start of each feed of a query, and stores a start for each feed that has none yet.
   * If the build does not continue earlier work (see {@link SourceStarts#isFromScratch}), a new
   * start is the store's current offset. The feeds are recorded in the store first (see {@link
   * RecordedSources}), because only from then on does the store retain the events of a deleted
   * entity until the projection has processed them.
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
