package io.pekkoraft.internal.plugin.query;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.internal.eventstore.TestEvents.append;
import static io.pekkoraft.internal.eventstore.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.Feed.Kind;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.FeedPosition;
import io.pekkoraft.internal.eventstore.Sender;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.client.RequestFormat;
import io.pekkoraft.internal.eventstore.schema.InMemoryEventGroup;
import io.pekkoraft.internal.plugin.query.Feeds.Element;
import io.pekkoraft.internal.plugin.query.Feeds.Mode;
import io.pekkoraft.persistence.RaftOffset;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The streams and their offsets, on 16 groups in memory. */
class FeedsTest implements EventClient {
  private static final Feed EVENTS = new Feed(Kind.EVENTS_BY_TYPE, "A");
  private static final ActorTestKit KIT = ActorTestKit.create();

  private final List<InMemoryEventGroup> groups =
      Stream.generate(() -> new InMemoryEventGroup(8 << 20, () -> 1)).limit(16).toList();
  private final Feeds feeds = new Feeds(this, Duration.ZERO);
  private final AtomicInteger fetched = new AtomicInteger();
  private final AtomicInteger outages = new AtomicInteger();

  @AfterAll
  static void shutDown() {
    KIT.shutdownTestKit();
  }

  @Override
  public int groupCount() {
    return groups.size();
  }

  @Override
  public synchronized <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
    if (outages.getAndDecrement() > 0) {
      return CompletableFuture.failedStage(new NotLeader(Optional.empty()));
    }
    assertThat(
            RequestFormat.readRequest(RequestFormat.writeRequest(Sender.LOCAL, request)).request())
        .isEqualTo(request);
    return TestEvents.submit(
            groups.get(Slices.groupOfSlice(request.slice(), groupCount())), request)
        .thenApply(
            result -> {
              fetched.addAndGet(result instanceof FeedPage page ? page.entries().size() : 0);
              return RequestFormat.readResult(request, RequestFormat.writeResult(request, result));
            });
  }

  private void write(int ids, int events) {
    IntStream.range(0, ids).forEach(id -> ask(append("A|" + id * 7919, 1, events), Duration.ZERO));
  }

  /** Like an adapter that turns the events 1, 2 and 3 into as many parts, and drops event 4. */
  private Source<Element<String>, NotUsed> read(Feed feed, Offset offset, Mode mode) {
    return feeds.read(
        feed,
        offset,
        mode,
        entry ->
            LongStream.range(0, entry.number() % 4)
                .mapToObj(part -> entry.persistenceId() + "/" + entry.number() + "/" + part)
                .toList());
  }

  private static <T> List<T> all(Source<T, NotUsed> source) throws Exception {
    return await(source.runWith(Sink.seq(), KIT.system()));
  }

  private List<String> all(Feed feed, Offset offset) throws Exception {
    return all(read(feed, offset, Mode.CURRENT).map(Element::value));
  }

  @Test
  @DisplayName(
      "a query continues strictly after each offset, also within a write and within a split event")
  void resumes() throws Exception {

    write(10, 5);
    var whole = all(read(EVENTS, Offset.noOffset(), Mode.CURRENT));
    var values = whole.stream().map(Element::value).toList();

    assertThat(values).hasSize(70).doesNotHaveDuplicates();
    for (var i = 0; i < whole.size(); i++) {
      var text = whole.get(i).offset().toString();
      assertThat(text).hasSize(248);
      assertThat(all(EVENTS, RaftOffset.parse(text)))
          .containsExactlyInAnyOrderElementsOf(values.subList(i + 1, values.size()));
    }
  }

  @Test
  @DisplayName("narrower ranges of slices continue from the offset of a wider one")
  void narrows() throws Exception {

    write(200, 1);
    var offset = all(read(EVENTS, Offset.noOffset(), Mode.CURRENT)).get(50).offset();

    var parts = new ArrayList<>(all(new Feed(Kind.EVENTS_BY_TYPE, "A", 0, 700), offset));
    parts.addAll(all(new Feed(Kind.EVENTS_BY_TYPE, "A", 701, 1023), offset));

    assertThat(parts).hasSize(149).containsExactlyInAnyOrderElementsOf(all(EVENTS, offset));
  }

  @Test
  @DisplayName("a foreign or future offset fails the stream with the reason and the remedy")
  void refuses() throws Exception {

    write(10, 1);
    var future = offsetOf(EVENTS, 16);
    Map.of(
            Offset.sequence(3),
            "another read journal",
            RaftOffset.parse("AAAA"),
            "format",
            RaftOffset.parse(future.toString().substring(0, 100)),
            "length",
            offsetOf(new Feed(Kind.EVENTS_BY_TAG, "A"), 16),
            "another tag",
            offsetOf(new Feed(Kind.EVENTS_BY_TYPE, "A", 0, 511), 16),
            "slices 0 to 511",
            offsetOf(EVENTS, 8),
            "8 groups",
            future,
            "newer than the backup")
        .forEach(
            (offset, reason) ->
                assertThatThrownBy(() -> all(read(EVENTS, offset, Mode.LIVE).take(1)))
                    .cause()
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll(reason, "Clear the offset"));
  }

  @Test
  @DisplayName("a live query that has ended does not warn when its last request fails")
  void endsQuietly() throws Exception {
    var asked = new CompletableFuture<CompletableFuture<?>>();
    var silent =
        new EventClient() {
          @Override
          public int groupCount() {
            return 1;
          }

          @Override
          public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
            var reply = new CompletableFuture<R>();
            asked.complete(reply);
            return reply;
          }
        };
    var stop = KillSwitches.shared("stop");
    var ended =
        new Feeds(silent, Duration.ZERO)
            .eventsOf("A|ended", 1, 9, Mode.LIVE)
            .via(stop.flow())
            .run(KIT.system());
    var request = await(asked);
    stop.shutdown();
    await(ended);

    LoggingTestKit.warn("A|ended")
        .withOccurrences(0)
        .expect(KIT.system(), () -> request.completeExceptionally(new NotLeader(Optional.empty())));
  }

  private static Offset offsetOf(Feed feed, int groups) {
    return new OffsetCursor(feed, groups, Offset.noOffset())
        .advance(0, new OffsetCursor.Progress(new FeedPosition(1L << 47, 0), 0));
  }

  @Test
  @DisplayName(
      "a slow reader fetches only a few pages ahead, and a current query leaves out later events")
  void backPressure() throws Exception {

    write(1, 10_000);
    var mostAhead = new AtomicLong();

    var numbers =
        all(
            feeds
                .read(EVENTS, Offset.noOffset(), Mode.CURRENT, entry -> List.of(entry.number()))
                .map(
                    element -> {
                      mostAhead.accumulateAndGet(fetched.get() - element.value(), Math::max);
                      if (element.value() == 1) {
                        ask(append("A|0", 10_001, 10_001), Duration.ZERO);
                      }
                      return element.value();
                    }));

    assertThat(numbers).hasSize(10_000).isSorted();
    assertThat(mostAhead).hasValueLessThan(2_000);
  }

  @Test
  @DisplayName("a current query does not lose a state that changes while it runs")
  void changingState() throws Exception {

    IntStream.range(0, 8)
        .forEach(id -> ask(new SaveState("A|" + id, state(1, 1, 200_000)), Duration.ZERO));

    var ids =
        all(
            read(new Feed(Kind.STATES_BY_TAG, "t"), Offset.noOffset(), Mode.CURRENT)
                .map(
                    element -> {
                      ask(new SaveState("A|7", state(2, 2, 1)), Duration.ZERO);
                      return element.value();
                    }));

    assertThat(ids).contains("A|7/2/0");
  }

  @Test
  @DisplayName("a live query outlasts an outage, and a current one fails")
  void outage() throws Exception {

    write(1, 1);
    outages.set(3);
    assertThat(all(read(EVENTS, Offset.noOffset(), Mode.LIVE).take(1))).hasSize(1);
    outages.set(Integer.MAX_VALUE);
    assertThatThrownBy(() -> all(EVENTS, Offset.noOffset())).hasCauseInstanceOf(NotLeader.class);
  }
}
