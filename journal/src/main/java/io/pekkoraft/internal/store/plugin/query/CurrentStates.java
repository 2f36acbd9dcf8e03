package io.pekkoraft.internal.store.plugin.query;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.reader.FeedQuery;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Adds the states that a current query for durable states, such as {@code currentChanges}, would
 * otherwise miss. An instance serves one run of the query.
 *
 * <p>A current query reads up to the offset that was the latest when the query started. A durable
 * state has only one entry in the feed (the sequence of entries that the query reads, ordered by
 * offset), at the offset of its latest change. If a state changes before the query has reached it,
 * its entry therefore moves beyond the end of the query. Simply reading on would never finish under
 * a steady stream of writes, if the consumer is slow. Instead, when the query reaches its end, this
 * class first collects the ids of all missed states. Only then does it load each of these states
 * once, and pass it to the consumer if it still belongs to the feed.
 */
final class CurrentStates {
  private final EventClient client;
  private final Duration timeout;
  private final Feed feed;
  private final Set<String> delivered = ConcurrentHashMap.newKeySet();

  /**
   * The offset of the last entry that the query delivered in offset order. Before the first entry,
   * it is the offset from which the query resumes, or 0. The missed states are delivered with this
   * offset instead of their own, because they are not delivered in offset order. A consumer that
   * stores the offset of a missed state and later resumes from it therefore skips nothing.
   */
  private volatile long position;

  private volatile long readTo;

  CurrentStates(EventClient client, Duration timeout, FeedQuery query) {
    this.client = client;
    this.timeout = timeout;
    this.feed = query.firstFeed();
    this.position = query.seen();
    this.readTo = query.after();
  }

  Source<Entry, NotUsed> completing(Source<Entry, NotUsed> ordered) {
    return ordered.map(this::remember).concatLazy(Source.lazySource(this::missed));
  }

  private Entry remember(Entry entry) {
    delivered.add(entry.persistenceId());
    position = entry.offset();
    readTo = entry.offset();
    return entry;
  }

  private Source<Entry, NotUsed> missed() {
    return changed()
        // A state with revision 1 has not changed since it was created, so it was not missed.
        .filter(entry -> entry.number() > 1 && delivered.add(entry.persistenceId()))
        .map(Entry::persistenceId)
        // Collect all ids before loading the first state, so that a slow consumer does not give
        // further changes time to extend the list.
        .grouped(Integer.MAX_VALUE)
        .mapConcat(ids -> ids)
        .mapAsync(1, this::load)
        .mapConcat(found -> found);
  }

  private Source<Entry, NotUsed> changed() {
    var layout = client.layout();
    return Source.from(layout.numbersOfSlices(feed.minSlice(), feed.maxSlice()))
        .flatMapConcat(group ->
            Source.unfoldAsync(
                Optional.of(new Fetch(layout.firstSliceOf(group), feed, readTo)), this::nextPage))
        .mapConcat(FeedPage::entries);
  }

  private CompletionStage<Optional<Pair<Optional<Fetch>, FeedPage>>> nextPage(
      Optional<Fetch> next) {
    return next.isEmpty()
        ? CompletableFuture.completedFuture(Optional.empty())
        : client
            .ask(next.get(), timeout)
            .thenApply(page -> Optional.of(Pair.create(next.get().next(page), page)));
  }

  private CompletionStage<List<Entry>> load(String id) {
    return client
        .ask(new LoadState(id), timeout)
        .thenApply(found ->
            found.filter(this::isInFeed).map(state -> Entry.of(position, id, state)).stream()
                .toList());
  }

  private boolean isInFeed(StateRecord state) {
    return feed.kind() != Feed.Kind.STATES_BY_TAG
        || state.tag().equals(Namespace.local(feed.name()));
  }
}
