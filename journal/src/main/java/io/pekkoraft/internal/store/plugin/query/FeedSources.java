package io.pekkoraft.internal.store.plugin.query;

import io.pekkoraft.internal.core.common.pekko.PortableSources;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.client.IdListing;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.reader.FeedQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.TimestampOffset;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Creates the streams of deserialized values behind the queries of the read journal and the durable
 * state store. Most queries read one or more {@link Feed}s, such as all events with one tag.
 * Callers pass <em>local</em> names of tags, entity types and persistence ids. This class qualifies
 * them with the plugin's namespace, which separates the data of different tenants.
 *
 * <p>An <em>entry</em> of a feed is an event, the latest change of a durable state, or a
 * persistence id. One entry can yield several values, because an event adapter may split an event
 * into <em>parts</em>. The last part has the offset of the event, and the other parts use the three
 * offsets just below it.
 *
 * <p>Parts can share an offset. If an event has more than four parts, all parts from the third to
 * the second-to-last share one. If an event has kept its offset from a migrated journal of another
 * kind, all parts except the last share one (see {@link Offsets#ofPart}).
 *
 * <p>If a projection runs a stream that reads feeds, the stream also reports to the projection's
 * {@link QueryObserver}.
 */
public record FeedSources(PluginStore store) {
  private static final int IDS_PER_PAGE = 1000;
  private static final int ASYNC_DESERIALIZATIONS = 4;

  public static FeedSources of(PluginStore store) {
    return new FeedSources(store);
  }

  public enum Mode {
    CURRENT,
    LIVE
  }

  /**
   * One value that was deserialized from a stored entry, with the offset that the query reports for
   * it.
   *
   * @param isPlaceToResume true if a query that resumes from {@code offset} normally starts with
   *     the value after this one. It can be false only for a part of a split event that has no
   *     offset of its own, as the class comment describes. A query that resumes from such an offset
   *     may deliver the part again
   */
  public record Element<T>(Offset offset, Entry entry, T value, boolean isPlaceToResume) {
    public String persistenceId() {
      return Namespace.local(entry.persistenceId());
    }
  }

  /**
   * Returns the values of a feed in offset order, starting after a {@link Sequence} offset or from
   * the time of a {@link TimestampOffset}.
   *
   * @param decode deserializes an entry into its values. It must return the same values each time,
   *     because a query that resumes within an entry skips the delivered values by their index in
   *     the list
   */
  public <T> Source<Element<T>, NotUsed> read(
      Feed local, Offset start, Mode mode, Function<Entry, CompletionStage<List<T>>> decode) {
    return read(List.of(local), start, mode, decode);
  }

  /**
   * Returns the values of several feeds, merged into one stream in offset order.
   *
   * @param local the feeds, with names that do not include the namespace. See {@link
   *     FeedQuery#feeds}
   */
  <T> Source<Element<T>, NotUsed> read(
      List<Feed> local, Offset start, Mode mode, Function<Entry, CompletionStage<List<T>>> decode) {
    var feeds = local.stream().map(this::qualified).toList();
    var entries = entries().from(feeds, start, mode == Mode.LIVE);
    var after = FeedEntries.numberOf(start);
    var query = FeedQuery.resuming(feeds, after, mode == Mode.LIVE);
    var all = decoded(entries, decode, entry -> after);
    if (!query.firstFeed().isBySlices()) {
      return all.via(new QueryObserver.Notifier<>(query));
    }
    return PortableSources.<Element<T>>fromAttributes(attributes ->
            attributes
                .getAttribute(QueryObserver.class)
                .map(it -> Source.completionStage(it.sharesOf(feeds)))
                .map(own -> own.flatMapConcat(it -> ofShares(it, entries, after, mode, decode)))
                .orElse(all))
        .via(new QueryObserver.Notifier<>(query));
  }

  private Feed qualified(Feed local) {
    return new Feed(
        local.kind(), store.namespace().qualify(local.name()), local.minSlice(), local.maxSlice());
  }

  /**
   * Returns the stream of a query by slices for one projection instance. The instances of a
   * projection divide the slices among themselves, and {@code shares} lists the slices that this
   * instance owns. The stream contains only the unprocessed entries of these slices; see {@link
   * OwnSlices}. If the instance owns no slices, the stream reads nothing.
   */
  private <T> Source<Element<T>, NotUsed> ofShares(
      List<Share> shares,
      Source<Entry, NotUsed> entries,
      long after,
      Mode mode,
      Function<Entry, CompletionStage<List<T>>> decode) {
    if (shares.isEmpty()) {
      return mode == Mode.LIVE ? Source.never() : Source.empty();
    }
    var own = new OwnSlices(shares);
    return decoded(
        entries.filter(own::includes), decode, entry -> Math.max(after, own.startOf(entry)));
  }

  /**
   * Deserializes the entries of a stream. An entry that cannot be deserialized fails the stream
   * only after all earlier entries have been emitted.
   */
  <T> Source<Element<T>, NotUsed> decoded(
      Source<Entry, NotUsed> entries,
      Function<Entry, CompletionStage<List<T>>> decode,
      ToLongFunction<Entry> start) {
    var results =
        entries.map(entry ->
            decode
                .apply(entry)
                .handle((values, failure) ->
                    new UnreadableEntries.Decoded<Element<T>>(
                        entry,
                        failure == null
                            ? elements(entry, values, start.applyAsLong(entry))
                            : List.of(),
                        ExceptionCauses.unwrapped(failure))));
    if (store.hasAsyncSerializer()) { // Only asynchronous serializers need to read ahead.
      // A deserialization failure is already a normal result here. Keep any other failure wrapped
      // in its CompletionStage. If mapAsync saw the failure, it would fail the stream immediately
      // and drop the earlier entries that are not ready yet.
      results =
          results.mapAsync(
              ASYNC_DESERIALIZATIONS, result -> result.handle((value, failure) -> result));
    }
    return results
        .map(CompletionStages::await)
        .via(new UnreadableEntries<>(store.skipList()))
        .mapConcat(elements -> elements);
  }

  /**
   * Returns the serialized events of one persistence id with sequence numbers from {@code from} to
   * {@code to}. Both bounds are inclusive.
   */
  Source<Entry, NotUsed> eventsOf(String localId, long from, long to, Mode mode) {
    var persistenceId = store.namespace().qualify(localId);
    var slice = Slices.sliceOf(persistenceId);
    var feed = new Feed(Feed.Kind.EVENTS_BY_ID, persistenceId, slice, slice);
    return Math.max(1, from) > to
        ? Source.empty()
        : entries().of(new FeedQuery(feed, new SequenceRange(from, to), 0, 0, mode == Mode.LIVE));
  }

  /**
   * Returns at most {@code limit} persistence ids that pass the filter, without their namespace, in
   * the order that {@link IdListing} defines.
   */
  public Source<String, NotUsed> ids(
      Predicate<IdSummary> filter, Optional<String> after, long limit) {
    var namespace = store.namespace();
    var listing = IdListing.of(store.client(), store.timeout(), namespace, "", filter);
    var size = (int) Math.max(1, Math.min(limit, IDS_PER_PAGE));
    return Source.unfoldAsync(
            after.map(namespace::qualify),
            last ->
                listing
                    .page(last, size)
                    .thenApply(page ->
                        page.stream()
                            .reduce((earlier, later) -> later)
                            .map(id -> Pair.create(Optional.of(id.persistenceId()), page))))
        .mapConcat(page -> page)
        .map(id -> Namespace.local(id.persistenceId()))
        .take(limit);
  }

  FeedEntries entries() {
    return new FeedEntries(store.readers(), store.client(), store.clock(), store.timeout());
  }

  /**
   * Assigns an offset to each value of an entry. If the query resumes from {@code start}, and
   * {@code start} is the offset of a part of this entry other than the last, the parts that are
   * known to have been delivered are left out.
   */
  static <T> List<Element<T>> elements(Entry entry, List<T> values, long start) {
    var elements = new ArrayList<Element<T>>(values.size());
    for (var part = Offsets.partsUpTo(start, entry.offset()); part < values.size(); part++) {
      var offset = Offsets.ofPart(entry.offset(), part, values.size());
      var isExact =
          offset == entry.offset() || Offsets.partsUpTo(offset, entry.offset()) == part + 1;
      elements.add(new Element<>(Offset.sequence(offset), entry, values.get(part), isExact));
    }
    return elements;
  }
}
