package io.pekkoraft.internal.plugin.query;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.FeedPage.Entry;
import io.pekkoraft.internal.eventstore.FeedPosition;
import io.pekkoraft.internal.eventstore.IdSummary;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.client.IdListing;
import io.pekkoraft.internal.plugin.PluginStore;
import io.pekkoraft.internal.plugin.query.OffsetCursor.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.stream.javadsl.Source;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.util.Failure;
import scala.util.Success;
import scala.util.Try;

/**
 * Turns feeds into streams. A stream has at most one fetch under way for each group, and sends the
 * next on demand. Each fetch says where to continue, so any leader can serve it.
 *
 * @param timeout for each request
 */
public record Feeds(EventClient client, Duration timeout) {
  private static final Logger LOG = LoggerFactory.getLogger(Feeds.class);
  private static final int IDS_PER_PAGE = 1000;

  public static Feeds of(PluginStore store) {
    return new Feeds(store.client(), store.timeout());
  }

  public enum Mode {
    CURRENT,
    LIVE
  }

  /** One of the values of an entry. */
  public record Element<T>(Offset offset, Entry entry, T value) {}

  /**
   * Merges the feed's groups. Nothing is emitted until each has accepted the offset.
   *
   * @param decode returns the values of an entry, the same ones each time
   */
  public <T> Source<Element<T>, NotUsed> read(
      Feed feed, Offset start, Mode mode, Function<Entry, List<T>> decode) {
    return Source.single(feed)
        .flatMapConcat(
            materialized -> {
              var cursor = new OffsetCursor(feed, client.groupCount(), start);
              var groups = cursor.groups();
              return Source.from(groups)
                  .flatMapMerge(
                      groups.size(),
                      group -> firstFetch(feed, group, cursor.progressOf(group), mode))
                  .grouped(groups.size())
                  .mapConcat(fetches -> fetches)
                  .flatMapMerge(groups.size(), fetch -> pages(fetch, mode))
                  .mapConcat(FeedPage::entries)
                  .mapConcat(entry -> elements(cursor, entry, decode.apply(entry)));
            });
  }

  /** The events of one persistence id. Both bounds are inclusive. */
  Source<Entry, NotUsed> eventsOf(String persistenceId, long from, long to, Mode mode) {
    var feed = new Feed(Feed.Kind.EVENTS_BY_ID, persistenceId);
    var first =
        new Fetch(
            Slices.sliceOf(persistenceId), feed, FeedPosition.START, from, to, mode == Mode.LIVE);
    return from > to ? Source.empty() : pages(first, mode).mapConcat(FeedPage::entries);
  }

  /** At most {@code limit} of the ids that pass the filter, in the order of {@link IdListing}. */
  public Source<String, NotUsed> ids(
      Predicate<IdSummary> filter, Optional<String> after, long limit) {
    var listing = new IdListing(client, timeout, "", filter);
    var size = (int) Math.max(1, Math.min(limit, IDS_PER_PAGE));
    return Source.unfoldAsync(
            after,
            last ->
                listing
                    .page(last, size)
                    .thenApply(
                        page ->
                            page.stream()
                                .reduce((earlier, later) -> later)
                                .map(id -> Pair.create(Optional.of(id.persistenceId()), page))))
        .mapConcat(page -> page)
        .map(IdSummary::persistenceId)
        .take(limit);
  }

  /** Fetches an empty range, which checks the position and returns the group's end. */
  private Source<Fetch, NotUsed> firstFetch(Feed feed, int group, Progress progress, Mode mode) {
    var slice = Slices.firstSliceOf(group, client.groupCount());
    var seen = progress.position();
    return pages(new Fetch(slice, feed, seen, seen.offset() + 1, seen.offset(), false), mode)
        .map(
            page ->
                bounded(
                    new Fetch(
                        slice,
                        feed,
                        seen,
                        progress.nextOffset(),
                        Long.MAX_VALUE,
                        mode == Mode.LIVE),
                    page,
                    mode));
  }

  /**
   * A current query leaves out later events. It must follow a state that changes meanwhile, because
   * the state's earlier entry is gone.
   */
  private static Fetch bounded(Fetch fetch, FeedPage page, Mode mode) {
    return mode == Mode.LIVE || fetch.feed().isOfStates()
        ? fetch
        : new Fetch(
            fetch.slice(),
            fetch.feed(),
            fetch.seen(),
            fetch.from(),
            Math.min(fetch.to(), page.end()),
            false);
  }

  private Source<FeedPage, NotUsed> pages(Fetch first, Mode mode) {
    return Source.<Optional<Fetch>, Try<FeedPage>>unfoldAsync(
            Optional.of(first),
            next -> {
              if (next.isEmpty()) {
                return CompletableFuture.completedFuture(Optional.empty());
              }
              var fetch = next.get();
              return client
                  .ask(fetch, timeout)
                  .handle(
                      (page, failure) -> {
                        if (failure == null) {
                          return Optional.of(
                              Pair.create(following(fetch, page, mode), new Success<>(page)));
                        }
                        requireRepeatable(fetch.feed(), Causes.unwrapped(failure), mode);
                        return Optional.of(
                            Pair.create(next, new Failure<>(Causes.unwrapped(failure))));
                      });
            })
        .mapConcat(fetched -> pageOrWarn(first.feed(), fetched));
  }

  /** Runs in the stream, so that a query that has ended does not warn about its last request. */
  private static List<FeedPage> pageOrWarn(Feed feed, Try<FeedPage> fetched) {
    if (fetched.isSuccess()) {
      return List.of(fetched.get());
    }
    LOG.warn(
        "The live query for \"{}\" keeps waiting. {}",
        feed.name(),
        fetched.failed().get().getMessage());
    return List.of();
  }

  private static Optional<Fetch> following(Fetch fetch, FeedPage page, Mode mode) {
    var isLast = page.readTo().offset() >= fetch.to() || (mode == Mode.CURRENT && page.isAtEnd());
    return isLast ? Optional.empty() : Optional.of(bounded(fetch.after(page), page, mode));
  }

  /** A live stream outlasts any outage: a projection that restarts may apply an event twice. */
  private static void requireRepeatable(Feed feed, Throwable failure, Mode mode) {
    if (failure instanceof SequenceConflict) {
      throw OffsetCursor.refusal(
          feed,
          failure.getMessage()
              + ", so it comes from another cluster, or is newer than the backup from which this"
              + " one was restored");
    }
    var isOutage =
        failure instanceof NotLeader
            || failure instanceof Overloaded
            || failure instanceof OutcomeUnknown;
    if (mode == Mode.CURRENT || !isOutage) {
      throw new CompletionException(failure);
    }
  }

  private <T> List<Element<T>> elements(OffsetCursor cursor, Entry entry, List<T> values) {
    var group = Slices.groupOf(entry.persistenceId(), client.groupCount());
    var before = cursor.progressOf(group);
    var delivered = before.position().equals(entry.position()) ? before.parts() : 0;
    var elements = new ArrayList<Element<T>>(values.size());
    for (var part = delivered; part < values.size(); part++) {
      var offset =
          cursor.advance(group, new Progress(entry.position(), (part + 1) % values.size()));
      elements.add(new Element<>(offset, entry, values.get(part)));
    }
    return elements;
  }
}
