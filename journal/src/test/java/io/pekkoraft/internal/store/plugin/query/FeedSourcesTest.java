package io.pekkoraft.internal.store.plugin.query;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.event;
import static io.pekkoraft.internal.store.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.TestClient;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.plugin.query.FeedSources.Element;
import io.pekkoraft.internal.store.plugin.query.FeedSources.Mode;
import io.pekkoraft.internal.store.reader.ActorHost;
import io.pekkoraft.internal.store.reader.NodeReaders;
import io.pekkoraft.internal.store.writer.ScriptedStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the streams that {@link FeedSources} creates for persistence queries, and how they resume
 * from an offset. By default, the event store consists of 16 in-memory event groups.
 */
@FullTier
class FeedSourcesTest {
  private static final Feed EVENTS = new Feed(Kind.EVENTS_BY_TYPE, "A");

  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT = ActorTestKit.create();

  private static final ActorHost HOST = new ActorHost(KIT.system(), "readers", () -> 0);

  private final ScriptedStore store = new ScriptedStore();
  private final NodeReaders readers = new NodeReaders(store, HOST, Duration.ZERO, 1 << 20);
  private final FeedEntries entries = new FeedEntries(readers, store, store.clock(), Duration.ZERO);

  private void write(int ids, int from, int to) {
    IntStream.range(0, ids).forEach(id -> store.write(append("A|" + id * 7919, from, to)));
  }

  /** Like an adapter that splits event n into n parts, and drops event 5. */
  private Source<Element<String>, NotUsed> read(Feed feed, Offset offset, Mode mode) {
    return entries
        .from(feed, offset, mode == Mode.LIVE)
        .mapConcat(
            entry -> FeedSources.elements(entry, partsOf(entry), FeedEntries.numberOf(offset)));
  }

  private static List<String> partsOf(Entry entry) {
    return LongStream.range(0, entry.number() == 5 ? 0 : entry.number())
        .mapToObj(part -> entry.persistenceId() + "/" + entry.number() + "/" + part)
        .toList();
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
    write(7, 1, 5);
    var whole = all(read(EVENTS, Offset.sequence(0), Mode.CURRENT));
    var values = whole.stream().map(Element::value).toList();

    assertThat(values).hasSize(70).doesNotHaveDuplicates();
    for (var i = 0; i < whole.size(); i++) {
      assertThat(all(EVENTS, whole.get(i).offset()))
          .isEqualTo(values.subList(i + 1, values.size()));
    }
  }

  @Test
  @DisplayName("within an event of more than four parts, a resumed query repeats from the fourth")
  void manyParts() throws Exception {
    write(1, 1, 6);
    var fifth = all(read(EVENTS, Offset.noOffset(), Mode.CURRENT)).get(14);

    assertThat(all(EVENTS, fifth.offset())).containsExactly("A|0/6/3", "A|0/6/4", "A|0/6/5");
  }

  @Test
  @DisplayName("other ranges of slices, and other feeds, continue from the same offset")
  void otherFeeds() throws Exception {
    write(200, 1, 1);
    var offset = all(read(EVENTS, Offset.noOffset(), Mode.CURRENT)).get(50).offset();
    var parts = new ArrayList<>(all(new Feed(Kind.EVENTS_BY_TYPE, "A", 0, 700), offset));
    parts.addAll(all(new Feed(Kind.EVENTS_BY_TYPE, "A", 701, 1023), offset));

    assertThat(parts)
        .hasSize(149)
        .containsExactlyInAnyOrderElementsOf(all(new Feed(Kind.EVENTS_BY_TAG, "a"), offset));
  }

  @Test
  @DisplayName("a foreign or future offset fails the stream with the reason and the remedy")
  void refuses() {
    write(200, 1, 1);

    Map.of(
            Offset.timeBasedUUID(new UUID(0x1000, 0)),
            "another read journal",
            Offset.sequence(Offsets.at(TestEvents.START_MICROS)),
            "another cluster",
            Offset.sequence(Long.MAX_VALUE),
            "newer than the backup")
        .forEach((offset, reason) ->
            assertThatThrownBy(() -> all(read(EVENTS, offset, Mode.LIVE).take(1)))
                .cause()
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(reason, "Clear the offset"));
  }

  @ParameterizedTest
  @EnumSource(Kind.class)
  @DisplayName("with one group, no query causes a batch or waits for a watermark")
  void oneGroup(Kind kind) throws Exception {
    var group = new ScriptedStore(1);
    var client =
        new TestClient() {
          @Override
          public GroupLayout layout() {
            return new GroupLayout(1);
          }

          @Override
          public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
            return request instanceof Watch watch && watch.atLeast() > 0
                ? CompletableFuture.failedStage(new AssertionError(watch))
                : group.ask(request, timeout);
          }
        };
    var ownReaders = new NodeReaders(client, HOST, Duration.ZERO, 1 << 20);
    var feeds = new FeedEntries(ownReaders, client, group.clock(), Duration.ZERO);
    var feed =
        switch (kind) {
          case EVENTS_BY_TYPE, STATES_BY_TYPE -> new Feed(kind, "A");
          case EVENTS_BY_TAG -> new Feed(kind, "a");
          case STATES_BY_TAG -> new Feed(kind, "t");
          case EVENTS_BY_ID -> new Feed(kind, "A|1");
          case IDS, ALL_EVENTS -> new Feed(kind, "");
        };
    group.write(append("A|1", 1, 1));
    group.write(new SaveState("A|1", state(1, 1, 1)));
    group.pass(Duration.ofSeconds(1));
    var batches = group.batches();

    for (var start : List.of(Offset.noOffset(), Offset.timestamp(Instant.EPOCH))) {
      assertThat(all(feeds.from(feed, start, false))).hasSize(1);
    }
    long now = await(ownReaders.currentOffset());
    var live = feeds.from(feed, Offset.noOffset(), true).runWith(Sink.queue(), KIT.system());
    assertThat(await(live.pull())).isPresent();
    group.pass(Duration.ofSeconds(5));
    assertThat(group.batches()).isEqualTo(batches);

    group.write(append(kind == Kind.IDS ? "A|2" : "A|1", kind == Kind.IDS ? 1 : 2, 2));
    group.write(new SaveState("A|1", state(2, 2, 1)));
    assertThat(await(live.pull()).orElseThrow().offset()).isGreaterThan(now);
    live.cancel();
    assertThat(group.batches()).isEqualTo(batches + 2);
  }

  @Test
  @DisplayName("a current query leaves out later events")
  void current() throws Exception {
    write(500, 1, 1);
    var query =
        read(EVENTS, Offset.noOffset(), Mode.CURRENT)
            .map(element -> {
              store.write(append(element.entry().persistenceId(), 2, 2));
              return element.value();
            });

    assertThat(all(query)).hasSize(500);
  }

  @Test
  @DisplayName("a current query for states ends under steady writes, and has each state once")
  void changingStates() throws Exception {
    var ids = IntStream.range(0, 12).mapToObj(id -> "A|" + id).toList();
    var revision = new AtomicLong();
    Runnable rewrite =
        () -> {
          var next = revision.incrementAndGet();
          ids.forEach(id -> store.write(new SaveState(id, state(next, next, 20_000))));
        };
    rewrite.run();
    var query =
        entries
            .from(new Feed(Kind.STATES_BY_TAG, "t"), Offset.noOffset(), false)
            .map(entry -> {
              rewrite.run();
              return entry.persistenceId();
            });

    assertThat(all(query.take(100))).containsExactlyInAnyOrderElementsOf(ids);
  }

  @Test
  @DisplayName("a start at a time has the imported events since then")
  void imported() throws Exception {
    store.write(Append.imported("A|old", List.of(event(1, "w", 1).withTimestamp(10)), List.of(3L)));
    store.write(Append.imported("A|new", List.of(event(1, "w", 1).withTimestamp(20)), List.of(4L)));
    write(1, 1, 1);

    assertThat(all(EVENTS, Offset.timestamp(Instant.ofEpochMilli(20))))
        .containsExactly("A|new/1/0", "A|0/1/0")
        .isEqualTo(all(EVENTS, Offset.sequence(3)));
    assertThat(all(EVENTS, Offset.timestamp(Instant.MAX))).isEmpty();
  }
}
