package io.pekkoraft.internal.store.reader;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.event;
import static io.pekkoraft.internal.store.TestEvents.idInGroup;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.ManualHost;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.TestClient;
import io.pekkoraft.internal.store.writer.ScriptedStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how many requests a live query needs for each event, and that the pages of events in the
 * replies to watches are correct. A watch is the long poll with which a node waits for new writes
 * in an event group.
 */
@FullTier
class LiveQueriesTest {
  private static final Feed TAG = new Feed(Kind.EVENTS_BY_TAG, "a");
  private static final Feed LOWER_SLICES = new Feed(Kind.EVENTS_BY_TYPE, "A", 0, 511);
  private static final Feed UPPER_SLICES = new Feed(Kind.EVENTS_BY_TYPE, "A", 512, 1023);
  private static final String LOWER_ID = idInGroup("A", 0, 2);
  private static final String UPPER_ID = idInGroup("A", 1, 2);

  private final ManualHost host = new ManualHost();
  private final Map<String, Integer> highestNumbers = new HashMap<>();
  private ScriptedStore store = new ScriptedStore(1);
  private CompletableFuture<?> pause = new CompletableFuture<>();
  private long budgetBytes = 16 << 20;

  /** The readers of one node. A test can hold back their requests, and the store's replies. */
  private final class Node implements TestClient {
    final NodeReaders readers = new NodeReaders(this, host, Duration.ZERO, budgetBytes);
    final List<EventRequest<?>> requests = new ArrayList<>();
    final List<Runnable> delayed = new ArrayList<>();
    Predicate<EventRequest<?>> delays = request -> false;
    Predicate<EventRequest<?>> delaysReply = request -> false;
    int gaps;

    @Override
    public GroupLayout layout() {
      return store.layout();
    }

    @Override
    public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
      requests.add(request);
      var arrival = new CompletableFuture<Void>();
      var reply = arrival.thenCompose(arrived -> store.ask(request, timeout));
      if (delays.test(request)) {
        delayed.add(() -> arrival.complete(null));
      } else {
        arrival.complete(null);
      }
      if (!delaysReply.test(request)) {
        return reply;
      }
      var release = new CompletableFuture<Void>();
      delayed.add(() -> release.complete(null));
      return release.thenCompose(released -> reply);
    }

    void deliverDelayed() {
      delays = request -> false;
      delaysReply = request -> false;
      while (!delayed.isEmpty()) {
        delayed.remove(0).run();
        host.runTasks();
      }
    }

    Query query(Feed feed) {
      return new Query(readers.open(FeedQuery.resuming(feed, 0, true)));
    }

    Query projection(Feed feed) {
      return new Query(
          readers.openForProjection(
              FeedQuery.resuming(feed, 0, true),
              /* isListed= */ true,
              Map.of(),
              () -> CompletableFuture.completedStage(gaps++)));
    }
  }

  /** Takes all entries as they come, unless it is stalled. */
  private final class Query {
    final FeedReader reader;
    final List<Entry> entries = new ArrayList<>();
    @Nullable Throwable failure;
    private boolean isStalled;
    private boolean hasDemand;

    Query(FeedReader reader) {
      this.reader = reader;
      resume();
    }

    void resume() {
      isStalled = false;
      demand();
      host.runTasks();
    }

    private void demand() {
      if (!isStalled && !hasDemand) {
        hasDemand = true;
        reader
            .next()
            .thenAccept(chunk -> {
              hasDemand = !entries.addAll(chunk);
              demand();
            })
            .whenComplete((done, cause) -> failure = cause == null ? failure : cause);
      }
    }

    List<Long> numbersOf(String id) {
      return entries.stream()
          .filter(it -> it.persistenceId().equals(id))
          .map(Entry::number)
          .toList();
    }
  }

  private void write(String id) {
    int number = highestNumbers.merge(id, 1, Integer::sum);
    store.write(append(id, number, number));
    host.runTasks();
  }

  /** A new query fetches its first pages itself. */
  private void warmUp(String... ids) {
    IntStream.range(0, 3).forEach(round -> Stream.of(ids).forEach(this::write));
  }

  @Test
  @DisplayName("an event costs one request of the node that reads it, and none of another node")
  void oneRequest() {
    var lowerNode = new Node();
    var upperNode = new Node();
    var lower = lowerNode.projection(LOWER_SLICES);
    upperNode.projection(UPPER_SLICES);
    warmUp(LOWER_ID, UPPER_ID);
    lowerNode.requests.clear();
    upperNode.requests.clear();
    var quorumReads = store.quorumReads();

    IntStream.range(0, 20).forEach(i -> write(LOWER_ID));

    assertThat(lower.entries).hasSize(23);
    assertThat(lowerNode.requests).hasSize(20).hasOnlyElementsOfType(Watch.class);
    assertThat(upperNode.requests).isEmpty();
    assertThat(store.quorumReads()).isEqualTo(quorumReads);
  }

  /** Makes the queries pause after each report of new events, until {@link #endPause}. */
  private void pace(Query... queries) {
    Stream.of(queries).forEach(query -> query.reader.paceBy(() -> pause));
    host.runTasks();
  }

  private void endPause() {
    var ended = pause;
    pause = new CompletableFuture<>();
    ended.complete(null);
    host.runTasks();
  }

  @Test
  @DisplayName("the events of a pause cost one request, also beside a quiet query that may pause")
  void pauseSavesRequests() {
    var node = new Node();
    var lower = node.projection(LOWER_SLICES);
    var upper = node.projection(UPPER_SLICES);
    warmUp(LOWER_ID, UPPER_ID);
    pace(lower, upper);
    node.requests.clear();

    IntStream.range(0, 20).forEach(i -> write(LOWER_ID));
    assertThat(lower.entries).as("the first event comes at once").hasSize(3 + 1);
    assertThat(node.requests).isEmpty();
    endPause();

    assertThat(lower.entries).hasSize(3 + 20);
    assertThat(node.requests).hasSize(1);
  }

  @Test
  @DisplayName("a pause does not delay a query that has not asked for one")
  void pauseOfAnotherQuery() {
    var node = new Node();
    var paced = node.projection(LOWER_SLICES);
    var other = node.query(TAG);
    warmUp(LOWER_ID);
    pace(paced);

    IntStream.range(0, 20).forEach(i -> write(LOWER_ID));

    assertThat(other.entries).hasSize(3 + 20);
    assertThat(paced.entries).hasSize(3 + 1);
    endPause();
    assertThat(paced.entries).isEqualTo(other.entries);
  }

  @Test
  @DisplayName("no event waits for two pauses, whichever group reports first")
  void pauseWithTwoGroups() {
    store = new ScriptedStore(2);
    var query = new Node().projection(TAG);
    warmUp(LOWER_ID, UPPER_ID);
    pace(query);

    for (var round = 1; round <= 3; round++) {
      Stream.of(LOWER_ID, LOWER_ID, UPPER_ID, UPPER_ID).forEach(this::write);
      assertThat(query.entries).hasSizeLessThan(6 + 4 * round);
      endPause();
      assertThat(query.entries).hasSize(6 + 4 * round);
    }
  }

  @Test
  @DisplayName("a pause does not hold up a backlog")
  void pauseWithBacklog() {
    var query = new Node().projection(LOWER_SLICES);
    pace(query);

    store.write(append(LOWER_ID, 1, 3000));
    host.runTasks();

    assertThat(query.entries).hasSize(3000);
  }

  @Test
  @DisplayName("the queries of a node share the request for an event")
  void sharedRequest() {
    var node = new Node();
    var queries = List.of(node.query(TAG), node.query(LOWER_SLICES), node.query(UPPER_SLICES));
    warmUp(LOWER_ID, UPPER_ID);
    node.requests.clear();

    write(LOWER_ID);

    assertThat(queries).map(query -> query.entries.size()).containsExactly(7, 4, 3);
    assertThat(node.requests).hasSize(1);
  }

  @Test
  @DisplayName("an event costs a query over several entity types one request too")
  void severalTypes() {
    var node = new Node();
    var types = List.of(new Feed(Kind.EVENTS_BY_TYPE, "A"), new Feed(Kind.EVENTS_BY_TYPE, "B"));
    var query = new Query(node.readers.open(FeedQuery.resuming(types, 0, true)));
    warmUp("A|1", "B|1");
    node.requests.clear();

    Stream.of("A|1", "B|1", "C|1", "A|1").forEach(this::write);

    assertThat(query.entries).hasSize(9);
    assertThat(node.requests).hasSize(3).hasOnlyElementsOfType(Watch.class);
  }

  @Test
  @DisplayName("with several groups, an event also costs a request for each other watermark")
  void severalGroups() {
    store = new ScriptedStore(4);
    var node = new Node();
    var query = node.query(TAG);
    warmUp(LOWER_ID);
    node.requests.clear();

    write(LOWER_ID);

    assertThat(query.entries).hasSize(4);
    assertThat(node.requests).hasSize(4).hasOnlyElementsOfType(Watch.class);
  }

  @Test
  @DisplayName("a new query gets its events at once, although the waiting watch does not name it")
  void newQuery() {
    var node = new Node();
    node.query(LOWER_SLICES);
    warmUp(LOWER_ID);

    var upper = node.query(UPPER_SLICES);
    warmUp(UPPER_ID);

    assertThat(upper.entries).hasSize(3);
  }

  @Test
  @DisplayName("the queries that a watch has no room to name get their events at once too")
  void manyQueries() {
    var node = new Node();
    IntStream.range(0, GroupWatch.MAX_SUBSCRIPTIONS).forEach(i -> node.query(LOWER_SLICES));
    var upper = node.query(UPPER_SLICES);
    warmUp(LOWER_ID);

    write(UPPER_ID);

    assertThat(upper.entries).hasSize(1);
  }

  @Test
  @DisplayName("a deleted event that is held back is in the page of a projection, and in no other")
  void deletedEvent() {
    store.write(TestRows.register("v", List.of()));
    var node = new Node();
    var query = node.query(TAG);
    var projection = node.projection(TAG);
    warmUp(LOWER_ID);
    node.delays = request -> true;
    write(LOWER_ID);

    store.write(append("A|deleted", 1, 2));
    store.write(new DeleteEvents("A|deleted", 1));
    node.requests.clear();
    node.deliverDelayed();

    assertThat(query.numbersOf("A|deleted")).containsExactly(2L);
    assertThat(projection.numbersOf("A|deleted")).containsExactly(1L, 2L);
    assertThat(node.requests).hasOnlyElementsOfType(Watch.class);
  }

  @Test
  @DisplayName("a projection learns of an event that was swept before its page was read")
  void sweptEvent() {
    var node = new Node();
    var projection = node.projection(TAG);
    warmUp(LOWER_ID);
    node.delays = request -> true;
    write(LOWER_ID);

    store.write(append("A|swept", 1, 2));
    store.write(new DeleteEvents("A|swept", 1));
    node.deliverDelayed();

    assertThat(node.gaps).isOne();
    assertThat(projection.numbersOf("A|swept")).containsExactly(2L);
  }

  @Test
  @DisplayName("a stalled query gets no further pages, and one request an event once it continues")
  void stalled() {
    var node = new Node();
    var query = node.query(TAG);
    warmUp(LOWER_ID);
    query.isStalled = true;
    IntStream.range(0, 30).forEach(i -> write(LOWER_ID));
    var bytes = store.fetchedBytes();

    IntStream.range(0, 30).forEach(i -> write(LOWER_ID));
    assertThat(store.fetchedBytes()).isEqualTo(bytes);

    query.resume();
    warmUp(LOWER_ID);
    node.requests.clear();
    write(LOWER_ID);
    assertThat(query.entries).hasSize(67);
    assertThat(node.requests).hasSize(1);
  }

  @Test
  @DisplayName("a query whose buffer was dropped while the watch waited skips nothing")
  void droppedBuffer() {
    var node = new Node();
    var query = node.query(TAG);
    warmUp(LOWER_ID);
    query.isStalled = true;
    write(LOWER_ID);
    write(LOWER_ID);

    node.readers.budget.evict(query.reader);
    write(LOWER_ID);
    query.resume();

    assertThat(query.numbersOf(LOWER_ID)).containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
  }

  @Test
  @DisplayName("a page beyond the budget fails no query, although another query is woken first")
  void pageBeyondBudget() {
    budgetBytes = 1000;
    var node = new Node();
    var withoutPage = node.query(new Feed(Kind.EVENTS_BY_ID, LOWER_ID));
    var withPage = node.query(LOWER_SLICES);
    warmUp(LOWER_ID);
    node.readers.budget.evict(withPage.reader);

    store.write(new Append(LOWER_ID, 3, List.of(event(4, "w", 5000))));
    host.runTasks();

    for (var query : List.of(withoutPage, withPage)) {
      assertThat(query.failure).isNull();
      assertThat(query.numbersOf(LOWER_ID)).containsExactly(1L, 2L, 3L, 4L);
    }
    assertThat(node.readers.budget.bufferedBytes()).isZero();
  }

  @Test
  @DisplayName("a query that has fetched an event before the watch returns it repeats nothing")
  void overtakenWatch() {
    var node = new Node();
    var query = node.query(TAG);
    warmUp(LOWER_ID);
    node.delays = request -> request instanceof Watch watch && watch.waits();
    write(LOWER_ID);
    query.isStalled = true;
    write(LOWER_ID);
    // The start of a current query tells the node of the writes so far.
    node.readers.open(FeedQuery.resuming(TAG, 0, false));
    host.runTasks();
    write(LOWER_ID);

    node.deliverDelayed();
    query.resume();

    assertThat(query.numbersOf(LOWER_ID)).containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
  }

  @Test
  @DisplayName("a query that is fetching an event when the watch returns it repeats nothing")
  void concurrentFetch() {
    var node = new Node();
    var query = node.query(TAG);
    warmUp(LOWER_ID);
    node.delays = request -> !(request instanceof Watch watch) || watch.waits();
    write(LOWER_ID);
    write(LOWER_ID);
    node.readers.open(FeedQuery.resuming(TAG, 0, false));
    host.runTasks();
    assertThat(node.delayed).as("the watch, and then the fetch").hasSize(2);

    node.deliverDelayed();

    assertThat(query.numbersOf(LOWER_ID)).containsExactly(1L, 2L, 3L, 4L, 5L);
  }

  @Test
  @DisplayName("a query takes no page that is older than a deletion of which its node has learned")
  void outdatedPage() {
    var node = new Node();
    var query = node.query(TAG);
    warmUp(LOWER_ID);
    query.isStalled = true;
    node.delaysReply = request -> request instanceof Watch watch && watch.waits();
    write(LOWER_ID);
    write("A|deleted"); // The reply with this event is late, like that of a deposed writer.
    store.write(new DeleteEvents("A|deleted", 1));
    node.readers.open(FeedQuery.resuming(UPPER_SLICES, 0, false));
    host.runTasks();

    node.deliverDelayed();
    query.resume();

    assertThat(query.numbersOf(LOWER_ID)).hasSize(4);
    assertThat(query.numbersOf("A|deleted")).isEmpty();
  }

  @Test
  @DisplayName("a query that has delivered an event of a lost history takes no page of the new one")
  void pageOfAnotherHistory() {
    var restored = new ScriptedStore(1);
    IntStream.rangeClosed(1, 4).forEach(number -> restored.write(append(LOWER_ID, number, number)));
    var node = new Node();
    var query = node.query(TAG);
    warmUp(LOWER_ID);
    node.delays = request -> request instanceof Watch watch && watch.waits();
    write(LOWER_ID);
    write(LOWER_ID); // The restored store lacks this event, which the query now fetches.
    node.readers.open(FeedQuery.resuming(TAG, 0, false));
    host.runTasks();
    assertThat(query.entries).hasSize(5);
    assertThat(restored.ask(Watch.end(0), Duration.ZERO).join().lastOffset())
        .isEqualTo(query.entries.get(3).offset());

    store = restored;
    // The store remembers that it has rejected the offset, so later writes don't make it valid.
    new Node().readers.open(FeedQuery.resuming(TAG, query.entries.get(4).offset(), false));
    host.runTasks();
    store.pass(Duration.ofSeconds(1));
    node.deliverDelayed();
    write(UPPER_ID);

    assertThat(query.numbersOf(UPPER_ID)).isEmpty();
    assertThat(query.failure).hasCauseInstanceOf(SequenceConflict.class);
  }

  @Test
  @DisplayName("with any delays, stalls and dropped buffers, queries get each event once, in order")
  void randomSchedules() {
    for (var seed = 0; seed < 6; seed++) {
      var random = new Random(seed);
      store = new ScriptedStore(1 + 2 * (seed % 2));
      highestNumbers.clear();
      var node = new Node();
      var feeds = List.of(TAG, LOWER_SLICES, UPPER_SLICES);
      var queries = feeds.stream().map(node::query).toList();
      node.delays = request -> random.nextInt(request instanceof Fetch ? 2 : 4) == 0;
      for (var step = 0; step < 400; step++) {
        var query = queries.get(random.nextInt(queries.size()));
        switch (random.nextInt(12)) {
          case 0 -> query.isStalled = true;
          case 1, 2 -> query.resume();
          case 3 -> node.readers.budget.evict(query.reader);
          case 4 -> node.readers.open(FeedQuery.resuming(TAG, 0, random.nextInt(4) == 0)).close();
          case 5, 6, 7 -> write("A|" + random.nextInt(9) * 7919);
          default -> {
            if (!node.delayed.isEmpty()) {
              node.delayed.remove(random.nextInt(node.delayed.size())).run();
            }
          }
        }
        host.runTasks();
      }
      node.deliverDelayed();
      queries.forEach(Query::resume);

      for (var i = 0; i < feeds.size(); i++) {
        assertThat(queries.get(i).entries)
            .as("seed %d", seed)
            .isEqualTo(new Node().query(feeds.get(i)).entries);
      }
    }
  }
}
