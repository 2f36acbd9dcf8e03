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
 * of a projection instance). A query reads one or more feeds, such as the events of one tag or
 * entity type.
 *
 * <p>A start is an offset in the event store, but it is not the offset at which reading begins. It
 * determines which <em>removed</em> entities the projection ignores. The command {@code
 * delete-entity}, for example, removes an entity, whereas a cleanup by prefix does not count as a
 * removal. If an entity is removed at an offset up to the start of a feed, the projection receives
 * none of the entity's deleted events from that feed. If the removal comes after the start, the
 * store keeps the events for a limited time, so that the projection can still process them. The aim
 * is that a projection processes either all or none of an entity's events (see {@link
 * SourceStarts}).
 *
 * <p>A <em>build</em> is one pass of a projection over the events, which begins when the projection
 * is created or rebuilt. A start is stored once per build, so usually only the first run of a build
 * has to send a request to the store. This class is thread-safe.
 */
final class RunStarts {
  private final GapDetector.Beginning beginning;
  private final GapDetector gaps;
  private final RecordedSources sources;
  private final NodeReaders readers;

  /**
   * The known starts. Each key is a whole feed, because all slices of that feed share one start.
   * Starts can be cached because they never change once they are stored.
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
   * Returns the start of each feed of a query, and normally stores a start for each feed that has
   * none yet.
   *
   * <p>A new start is normally the store's current offset, so the projection ignores all entities
   * that have been removed so far. The start is 0 instead if results of an earlier build or of
   * another projection may remain in effect, for example in an external database. Those results may
   * include some events of a removed entity, so the build must not ignore the remaining events. See
   * {@link SourceStarts#isFromScratch}.
   *
   * <p>Before it stores a start, this method records in the store that the projection reads the
   * feeds (see {@link RecordedSources}). This ensures that, if an entity is deleted after the
   * start, the store retains its events for a limited time, so that the projection can process
   * them.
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
    return fixed.thenApply(done ->
        query.stream().collect(Collectors.toMap(it -> it, it -> known.get(it.inAllSlices()))));
  }
}
