package io.pekkoraft.internal.plugin.query;

import io.pekkoraft.internal.common.util.ClusterClock;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.FeedPage.Entry;
import io.pekkoraft.internal.eventstore.client.EventClient;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Finds out whether an entity type is still written, without deserializing anything.
 *
 * @param timeout for each request
 */
public record RecentWrites(EventClient client, ClusterClock clock, Duration timeout) {
  /** Any event or durable state of the type that was written within a time, and is not deleted. */
  public CompletionStage<Optional<Entry>> anyOf(String qualifiedType, Duration within) {
    var now = clock.now();
    var present = Duration.ofMillis(Math.min(now.micros(), now.steadyMicros()) / 1000);
    var since =
        within.compareTo(present) < 0 ? Instant.EPOCH.plus(present).minus(within) : Instant.EPOCH;
    var feeds =
        List.of(
            new Feed(Feed.Kind.EVENTS_BY_TYPE, qualifiedType),
            new Feed(Feed.Kind.STATES_BY_TYPE, qualifiedType));
    return TimeStart.find(feeds.get(0), since, now, client, timeout)
        .thenCompose(start -> client.inOneLayout(layout -> search(layout, feeds, start)));
  }

  private CompletionStage<Optional<Entry>> search(
      GroupLayout layout, List<Feed> feeds, TimeStart start) {
    var searches = new ArrayList<CompletionStage<Optional<Entry>>>();
    for (var group : layout.numbers()) {
      for (var feed : feeds) {
        searches.add(
            first(layout, new Fetch(layout.firstSliceOf(group), feed, start.after()), start));
      }
    }
    return Stages.all(searches)
        .thenApply(found -> found.stream().flatMap(Optional::stream).findFirst());
  }

  private CompletionStage<Optional<Entry>> first(GroupLayout layout, Fetch fetch, TimeStart start) {
    return client
        .ask(layout, fetch, timeout)
        .thenCompose(
            page -> {
              var found =
                  page.entries().stream()
                      .filter(entry -> entry.payload().isPresent() && start.includes(entry))
                      .findFirst();
              var next = fetch.next(page);
              return found.isPresent() || next.isEmpty()
                  ? CompletableFuture.completedStage(found)
                  : first(layout, next.get(), start);
            });
  }
}
