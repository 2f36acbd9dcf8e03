package io.pekkoraft.internal.store.plugin.query;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.plugin.PluginStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Looks up individual entries in a list of feeds without deserializing them. A feed is the sequence
 * of entries that a query reads, such as all events with one tag, ordered by their offsets in the
 * event store. Operator commands use this class, for example to identify an event that a projection
 * has skipped, or to find the next event before they move the offset of a projection.
 */
public record FeedLookup(ClassicActorSystemProvider system, List<Feed> feeds) {
  /**
   * Returns the first entry of a query that reads these feeds from the given offset or time, or
   * empty if there is no such entry. This query includes the deleted events that are retained for
   * projections.
   */
  public CompletionStage<Optional<Entry>> first(Offset start) {
    var entries = FeedSources.of(PluginStore.get(system)).entries().asForProjection();
    return earliest(
        feeds.stream()
            .map(feed -> entries.from(feed, start, false).runWith(Sink.headOption(), system))
            .toList());
  }

  /**
   * Returns the entry with exactly the given offset, or empty if the feeds have no such entry. The
   * result is also empty for an event that has been deleted, and for a durable state that has been
   * written again and so has a new offset.
   */
  public CompletionStage<Optional<Entry>> at(long offset) {
    var store = PluginStore.get(system);
    return at(offset, feeds, store.client(), store.timeout());
  }

  /**
   * Returns the entry with the given offset like {@link #at(long)}, for a caller that has no actor
   * system.
   */
  public static CompletionStage<Optional<Entry>> at(
      long offset, List<Feed> feeds, EventClient client, Duration timeout) {
    var layout = client.layout();
    var found = new ArrayList<CompletionStage<Optional<Entry>>>();
    for (var feed : feeds) {
      for (var group : layout.numbersOfSlices(feed.minSlice(), feed.maxSlice())) {
        if (Offsets.isImported(offset) || group == layout.numberOfSlice(Offsets.sliceOf(offset))) {
          var slice = layout.firstSliceOf(group);
          var request =
              new Fetch(slice, feed, SequenceRange.ALL, 0, offset - 1, offset, FeedPage.MAX_BYTES);
          found.add(fetch(request, client, timeout));
        }
      }
    }
    return earliest(found);
  }

  private static CompletionStage<Optional<Entry>> fetch(
      Fetch request, EventClient client, Duration timeout) {
    return client
        .ask(request, timeout)
        .thenCompose(page ->
            page.entries().isEmpty() && page.nextBytes() > 0
                ? fetch(request.next(page).orElseThrow(), client, timeout)
                : CompletableFuture.completedStage(page.entries().stream().findFirst()));
  }

  private static CompletionStage<Optional<Entry>> earliest(
      List<CompletionStage<Optional<Entry>>> found) {
    return CompletionStages.all(found)
        .thenApply(
            all -> all.stream().flatMap(Optional::stream).min(Comparator.comparing(Entry::offset)));
  }
}
