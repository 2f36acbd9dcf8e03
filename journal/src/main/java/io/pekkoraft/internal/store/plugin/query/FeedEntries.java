package io.pekkoraft.internal.store.plugin.query;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.pekko.PortableSources;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.reader.FeedQuery;
import io.pekkoraft.internal.store.reader.FeedReader;
import io.pekkoraft.internal.store.reader.NodeReaders;
import io.pekkoraft.internal.store.reader.ReadPacing;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.TimestampOffset;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Creates streams of the serialized entries of feeds. A feed is the sequence of entries that a
 * query reads, such as all events with one tag. It is ordered by offset, the position of a write in
 * the order of all writes to the event store. Each materialization of a stream opens its own {@link
 * FeedReader}. {@link FeedSources} builds on these streams, and deserializes the entries.
 *
 * @param timeout the timeout for each request
 * @param isListed true if the readers are shown in the node's status. See {@link
 *     NodeReaders#open(FeedQuery, boolean)}
 * @param hasHeld true if the streams include deleted events that the store retains because a
 *     projection has not processed them yet. Even if this is false, a stream normally includes
 *     these events when a projection runs it
 */
record FeedEntries(
    NodeReaders readers,
    EventClient client,
    ClusterClock clock,
    Duration timeout,
    boolean isListed,
    boolean hasHeld) {
  FeedEntries(NodeReaders readers, EventClient client, ClusterClock clock, Duration timeout) {
    this(readers, client, clock, timeout, true, false);
  }

  FeedEntries unlisted() {
    return new FeedEntries(readers, client, clock, timeout, false, hasHeld);
  }

  /**
   * Returns a variant whose streams include the deleted events that are retained for projections,
   * and whose readers are not shown in the status. {@link FeedLookup#first} uses it, because that
   * method must not overlook an event that a projection would still receive.
   */
  FeedEntries asForProjection() {
    return new FeedEntries(readers, client, clock, timeout, false, true);
  }

  Source<Entry, NotUsed> from(Feed feed, Offset start, boolean isLive) {
    return from(List.of(feed), start, isLive);
  }

  /**
   * Returns the entries of the feeds after a {@link Sequence} offset, from the time of a {@link
   * TimestampOffset}, or from the beginning for {@code NoOffset}. For any other type of offset, the
   * stream fails.
   *
   * @param feeds the feeds to merge. See {@link FeedQuery#feeds}
   */
  Source<Entry, NotUsed> from(List<Feed> feeds, Offset start, boolean isLive) {
    if (start instanceof TimestampOffset time) {
      return Source.lazyCompletionStage(
              () -> TimeStart.find(feeds.get(0), time.timestamp(), clock.now(), client, timeout))
          .flatMapConcat(found -> {
            var query = new FeedQuery(feeds, SequenceRange.ALL, found.after(), 0, isLive);
            return withChangedStates(query, fromTime(query, found));
          });
    } else if (start instanceof Sequence || Offset.noOffset().equals(start)) {
      var query = FeedQuery.resuming(feeds, numberOf(start), isLive);
      return withChangedStates(query, observed(query, query.after()));
    }
    return Source.failed(refusal(feeds, start + " comes from another read journal"));
  }

  /**
   * Returns the value of a {@link Sequence} offset, or 0 if the value is negative or the offset has
   * another type.
   */
  static long numberOf(Offset offset) {
    return offset instanceof Sequence sequence ? Math.max(0, sequence.value()) : 0;
  }

  private Source<Entry, NotUsed> fromTime(FeedQuery query, TimeStart start) {
    var feeds = query.feeds();
    return offsetBefore(feeds, start)
        .flatMapConcat(after ->
            observed(
                new FeedQuery(feeds, SequenceRange.ALL, after, 0, query.isLive()), start.after()))
        .filter(start::includes)
        .dropWhile(start::isTooEarly);
  }

  /**
   * Returns a source with a single element: the offset after which a query that starts from a time
   * must read.
   *
   * <p>The offsets that this store assigns are derived from its clock, so the start time translates
   * to an offset, {@link TimeStart#after}. The translation does not apply to entries that were
   * imported from another journal or event store. These entries have the lowest offsets, and must
   * be filtered by timestamp. The result is therefore 0, so that the query reads them, unless they
   * are known to be too old.
   *
   * <p>The imported entries are known to be too old, and the result is the translated offset, if
   * both of these conditions hold:
   *
   * <ul>
   *   <li>The feed has an entry that was written in this store at or below the translated offset,
   *       and thus before the start time. The imported entries were written even earlier.
   *   <li>{@link TimeStart#mayPrecedeExport} is false. It is true if the import came from another
   *       event store whose clock had already reached the start time when that store made its last
   *       write. That clock may have been ahead, so the imported entries can have later timestamps
   *       than the entries that were written here.
   * </ul>
   */
  Source<Long, NotUsed> offsetBefore(List<Feed> feeds, TimeStart start) {
    var rest = start.mayPrecedeExport() ? 0 : start.after();
    return of(FeedQuery.resuming(feeds, start.importedTo(), false))
        .take(1)
        .fold(0L, (unused, first) -> first.offset() <= start.after() ? rest : 0L);
  }

  private Source<Entry, NotUsed> withChangedStates(
      FeedQuery query, Source<Entry, NotUsed> ordered) {
    return query.firstFeed().isOfStates() && !query.isLive()
        ? Source.single(query)
            .flatMapConcat(run -> new CurrentStates(client, timeout, run).completing(ordered))
        : ordered;
  }

  Source<Entry, NotUsed> of(FeedQuery query) {
    return opening(attributes -> unobservedChunks(query));
  }

  /**
   * Returns the entries of a query like {@link #of}, and cooperates with the {@link QueryObserver}
   * if the stream has one. In that case the stream is the source of a projection, and it also
   * includes the deleted events that are retained for projections. If the query detects a
   * <em>gap</em>, it reports the gap to the observer; see {@link QueryObserver#reachesGap}.
   *
   * @param start the offset after which the query's results begin, which is reported with a gap. It
   *     can be higher than {@code query.after()}, because a query that starts from a time may read
   *     earlier entries and filter them out
   */
  private Source<Entry, NotUsed> observed(FeedQuery query, long start) {
    return opening(attributes ->
        attributes
            .getAttribute(QueryObserver.class)
            .map(observer -> observedChunks(query, start, observer))
            .orElseGet(() -> unobservedChunks(query)));
  }

  private Source<List<Entry>, NotUsed> unobservedChunks(FeedQuery query) {
    var reader =
        hasHeld
            ? readers.openForProjection(
                query, isListed, Map.of(), () -> CompletableFuture.completedStage(query))
            : readers.open(query, isListed);
    return chunks(reader, chunk -> {});
  }

  private Source<List<Entry>, NotUsed> observedChunks(
      FeedQuery query, long start, QueryObserver observer) {
    var followed = query.isLive() ? observer.follows(query) : query;
    Consumer<List<Entry>> onRead = query.isLive() ? observer::hasRead : chunk -> {};
    Supplier<CompletionStage<?>> onGap = () -> observer.reachesGap(start);
    return Source.completionStage(observer.removedTo(query.feeds()))
        .flatMapConcat(removedTo ->
            PortableSources.fromAttributes(attributes -> {
              var reader = readers.openForProjection(followed, isListed, removedTo, onGap);
              if (followed.isLive()) {
                attributes.getAttribute(ReadPacing.class).ifPresent(reader::paceBy);
              }
              return chunks(reader, onRead);
            }));
  }

  /**
   * Returns a source that calls {@code open} each time it is materialized, and flattens the chunks
   * of entries. The reader must not be opened earlier, because a source may be run many times or
   * never.
   */
  private static Source<Entry, NotUsed> opening(
      Function<Attributes, Source<List<Entry>, NotUsed>> open) {
    return PortableSources.fromAttributes(open).mapConcat(chunk -> chunk);
  }

  private static Source<List<Entry>, NotUsed> chunks(
      FeedReader reader, Consumer<List<Entry>> onRead) {
    return Source.unfoldAsync(reader, it -> nextChunk(it, onRead))
        .watchTermination((unused, ended) -> {
          // Pass an executor explicitly, because a stage that Pekko has created would otherwise
          // run the callback on the JDK's default executor.
          ended.whenCompleteAsync((done, failure) -> reader.close(), Runnable::run);
          return unused;
        });
  }

  private static CompletionStage<Optional<Pair<FeedReader, List<Entry>>>> nextChunk(
      FeedReader reader, Consumer<List<Entry>> onRead) {
    var next = new CompletableFuture<Optional<Pair<FeedReader, List<Entry>>>>();
    reader
        .next()
        .whenComplete((chunk, failure) -> {
          if (failure instanceof SequenceConflict) {
            next.completeExceptionally(
                refusal(
                    reader.query().feeds(),
                    failure.getMessage()
                        + ". The offset comes from another cluster, is newer than the backup"
                        + " from which this cluster was restored, or belongs to a write that"
                        + " was lost in a loss-of-quorum recovery"));
          } else if (failure != null) {
            next.completeExceptionally(failure);
          } else {
            onRead.accept(chunk);
            next.complete(
                chunk.isEmpty() ? Optional.empty() : Optional.of(Pair.create(reader, chunk)));
          }
        });
    return next;
  }

  private static IllegalArgumentException refusal(List<Feed> feeds, String reason) {
    return new IllegalArgumentException(
        "The query for \""
            + String.join("\", \"", feeds.stream().map(Feed::name).toList())
            + "\" can't continue: "
            + reason
            + ". Clear the offset and the data that was built from the query's results, and read"
            + " from the beginning.");
  }
}
