package io.pekkoraft.internal.store.reader;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.event;
import static io.pekkoraft.internal.store.TestEvents.failureOf;
import static io.pekkoraft.internal.store.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.ManualHost;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.writer.ScriptedStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
class NodeReadersTest {
  private static final int BUDGET = 1 << 20;
  private static final Feed TAG = new Feed(Kind.EVENTS_BY_TAG, "a");

  private ScriptedStore store = new ScriptedStore();
  private final ManualHost host = new ManualHost();
  private NodeReaders readers = new NodeReaders(store, host, Duration.ZERO, BUDGET);

  private void useGroups(int count) {
    store = new ScriptedStore(count);
    readers = new NodeReaders(store, host, Duration.ZERO, BUDGET);
  }

  private FeedReader open(Feed feed, boolean isLive) {
    return readers.open(FeedQuery.resuming(feed, 0, isLive));
  }

  private CompletableFuture<List<Entry>> next(FeedReader reader) {
    var entries = reader.next().toCompletableFuture();
    host.runTasks();
    return entries;
  }

  private List<Entry> rest(FeedReader reader) {
    var entries = new ArrayList<Entry>();
    for (var chunk = next(reader).getNow(null);
        !chunk.isEmpty();
        chunk = next(reader).getNow(null)) {
      entries.addAll(chunk);
    }
    return entries;
  }

  private void pass(Duration time) {
    store.pass(time);
    host.pass(time);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 16})
  @DisplayName("1 000 stalled readers stay within the budget, hold up no other, and then continue")
  void stalled(int groups) {
    useGroups(groups);
    for (var id = 0; id < 300; id++) {
      store.write(new Append("A|" + id * 7919, 0, List.of(event(1, "w", 2000))));
    }
    var first = open(TAG, false);
    var ofFirst = new ArrayList<>(next(first).getNow(null));
    for (var i = 0; i < 1000; i++) {
      assertThat(next(open(TAG, true))).isCompleted();
      assertThat(readers.budget.bufferedBytes()).isBetween(1L, BUDGET / 2L);
    }

    ofFirst.addAll(rest(first));
    assertThat(rest(open(TAG, false))).hasSize(300).isEqualTo(ofFirst);

    readers.running().forEach(FeedReader::close);
    host.runTasks();
    assertThat(readers.budget.bufferedBytes()).isZero();
  }

  @Test
  @DisplayName("writes cause no work for the readers that wait for their turn to fetch")
  void queued() {
    var id = TestEvents.idInGroup("A", 15, 16);
    store.write(append(TestEvents.idInGroup("A", 0, 16), 1, 1));
    next(open(new Feed(Kind.EVENTS_BY_TAG, "idle"), true));
    store.loseQuorum(0);
    for (var i = 0; i < NodeReaders.MIN_FETCHES_PER_GROUP; i++) {
      next(open(new Feed(Kind.EVENTS_BY_TAG, "other"), true));
    }
    var queued = IntStream.range(0, 100).mapToObj(i -> next(open(TAG, true))).toList();

    store.write(append(id, 1, 1));
    pass(Duration.ofMillis(100));

    assertThat(store.fetchedBytes()).isZero();
    store.regainQuorum();
    pass(Duration.ofMillis(100));
    assertThat(queued).allMatch(entries -> !entries.getNow(List.of()).isEmpty());
  }

  @Test
  @DisplayName("a live reader learns the end of a group linearizably, before its first page only")
  void deposedWriter() {
    useGroups(1);
    writeToRandomGroups(1000);
    var requests = new ArrayList<String>();
    store.beforeEachRequest(request -> {
      if (!(request instanceof Watch watch && watch.waits())) {
        requests.add(request.getClass().getSimpleName());
      }
    });

    next(open(TAG, true));

    assertThat(requests).containsExactly("Watch", "Fetch", "Fetch");
  }

  @Test
  @DisplayName("several entity types are read in the one order, with one group and with many")
  void severalFeeds() {
    var feeds = Stream.of("A", "B").map(it -> new Feed(Kind.EVENTS_BY_TYPE, it, 100, 900)).toList();
    for (var groups : List.of(1, 16)) {
      useGroups(groups);
      var random = new Random(groups);
      var live = readers.open(FeedQuery.resuming(feeds, 0, true));
      var ofLive = new ArrayList<Entry>();
      var chunk = next(live);
      for (var id = 0; id < 600; id++) {
        store.write(append("ABC".charAt(random.nextInt(3)) + "|" + random.nextLong(), 1, 2));
        // The first half is a backlog, and the reader follows the second half write by write.
        for (var round = 0; id >= 300 && round < 5; round++) {
          pass(Duration.ofMillis(20));
          for (; chunk.isDone(); chunk = next(live)) {
            ofLive.addAll(chunk.join());
          }
        }
      }
      live.close();

      var expected =
          rest(open(new Feed(Kind.ALL_EVENTS, "", 100, 900), false)).stream()
              .filter(it -> !it.persistenceId().startsWith("C"))
              .toList();
      assertThat(ofLive).hasSizeGreaterThan(300).isEqualTo(expected);
      assertThat(rest(readers.open(FeedQuery.resuming(feeds, expected.get(99).offset(), false))))
          .isEqualTo(expected.subList(100, expected.size()));
    }
  }

  @Test
  @DisplayName("a projection that ignores removed entities reads no page from before their removal")
  void ignoredRemovals() {
    useGroups(1);
    store.write(append("A|1", 1, 1));
    var requests = new ArrayList<EventRequest<?>>();
    store.beforeEachRequest(requests::add);

    next(
        readers.openForProjection(
            FeedQuery.resuming(TAG, 0, true),
            true,
            Map.of(TAG, 7L),
            () -> new CompletableFuture<>()));

    assertThat(requests.stream().filter(it -> !(it instanceof Watch watch && watch.waits())))
        .satisfiesExactly(
            first -> assertThat(first).isEqualTo(Watch.end(0)),
            second -> assertThat(second).hasFieldOrPropertyWithValue("removedTo", 7L));
  }

  private void writeToRandomGroups(int events) {
    new Random(1).longs(events).forEach(id -> store.write(append("A|" + id, 1, 1)));
  }

  @Test
  @DisplayName("a reader that catches up takes few turns, and fetches from all groups at once")
  void catchesUp() {
    writeToRandomGroups(4000);
    var reader =
        new NodeReaders(store, host, Duration.ZERO, 16 << 20)
            .open(FeedQuery.resuming(TAG, 0, false));

    var read = IntStream.range(0, 12).map(turn -> next(reader).getNow(null).size()).sum();

    assertThat(read).isEqualTo(4000);
  }

  @Test
  @DisplayName("a reader fetches one page while its consumer works, and no more if that stalls")
  void readsAhead() {
    useGroups(1);
    writeToRandomGroups(1000);
    var delivered = next(open(TAG, true)).getNow(null).stream().mapToLong(Entry::bytes).sum();
    pass(Duration.ofSeconds(3));
    assertThat(readers.budget.bufferedBytes())
        .isBetween(delivered, 3 * delivered)
        .isEqualTo(store.fetchedBytes() - delivered);
  }

  @Test
  @DisplayName("a reader that loses its entries while it fetches the next ones skips nothing")
  void droppedWhileFetching() {
    writeToRandomGroups(1000);
    var reader = open(TAG, false);
    var read = new ArrayList<Entry>();
    for (var turn = 0; turn < 6; turn++) {
      var chunk = reader.next().toCompletableFuture();
      host.execute(() -> readers.budget.evict(reader));
      host.runTasks();
      read.addAll(chunk.getNow(null));
      read.addAll(next(reader).getNow(null));
    }
    read.addAll(rest(reader));

    assertThat(read).hasSize(1000).isEqualTo(rest(open(TAG, false)));
  }

  @ParameterizedTest
  @CsvSource({"EVENTS_BY_ID, A|1", "EVENTS_BY_TAG, a", "EVENTS_BY_TYPE, A"})
  @DisplayName("a reader that fetches before it has delivered its last page repeats nothing")
  void readsAheadOfItsBuffer(Kind kind, String name) {
    useGroups(1);
    store.write(append("A|1", 1, 3000));
    // With many readers, a chunk is smaller than a page.
    IntStream.range(0, 10).forEach(i -> next(open(new Feed(Kind.EVENTS_BY_TAG, "idle"), true)));

    assertThat(rest(open(new Feed(kind, name), false)).stream().map(Entry::number))
        .containsExactlyElementsOf(LongStream.rangeClosed(1, 3000).boxed().toList());
  }

  @Test
  @DisplayName("entries larger than the budget are fetched once, when they are due")
  void large() {
    for (var id = 0; id < 6; id++) {
      store.write(new SaveState("A|" + id * 7919, state(1, 1, BUDGET)));
    }
    var reader = open(new Feed(Kind.STATES_BY_TAG, "t"), false);

    assertThat(next(reader).getNow(null)).hasSize(1);
    assertThat(store.fetchedBytes() / BUDGET).isOne();
    assertThat(rest(reader)).hasSize(5);
    assertThat(store.fetchedBytes() / BUDGET).isEqualTo(6);
  }

  @Test
  @DisplayName("1 000 idle readers cost one request for each group and hold, and none once closed")
  void idle() {
    store.write(append("A|1", 1, 1));
    IntStream.range(0, 1000)
        .forEach(tag -> next(open(new Feed(Kind.EVENTS_BY_TAG, "idle" + tag), true)));
    var before = store.requests();

    pass(Duration.ofSeconds(2));
    assertThat(store.requests() - before).isEqualTo(16);

    store.write(append("A|1", 2, 2));
    pass(Duration.ofMillis(100));
    assertThat(store.requests() - before).as("with a write and the next watch").isEqualTo(18);

    readers.running().forEach(FeedReader::close);
    pass(Duration.ofSeconds(2));
    assertThat(store.requests() - before).isEqualTo(18);
  }

  @Test
  @DisplayName(
      "a group without a quorum delays the live readers of its slices, and fails a current one")
  void outage() {
    store.write(append(TestEvents.idInGroup("A", 0, 16), 1, 1));
    store.loseQuorum(15);
    var reader = open(TAG, true);
    var live = next(reader);
    var current = next(open(TAG, false));
    pass(Duration.ofSeconds(3));

    assertThat(next(open(new Feed(Kind.EVENTS_BY_TYPE, "A", 0, 511), true))).isCompleted();
    assertThat(live).isNotDone();
    assertThat(reader.lag()).hasSeconds(3);

    store.regainQuorum();
    host.runTasks();
    assertThat(live.getNow(null)).hasSize(1);
    assertThat(failureOf(current)).isInstanceOf(NotLeader.class);
    assertThat(reader.lag()).as("while the consumer has the event").isPositive();
    assertThat(next(reader)).isNotDone();
    assertThat(reader.lag()).isZero();
  }

  @Test
  @DisplayName("a current reader does not end inside an atomic write that commits while it starts")
  void wholeWrites() {
    store.write(append(TestEvents.idInGroup("A", 15, 16), 1, 10));
    store.forgetClock();
    var reader = open(TAG, false);
    host.execute(() -> {
      store.forgetClock();
      store.write(append(TestEvents.idInGroup("A", 0, 16), 1, 1000));
    });

    assertThat(rest(reader)).hasSize(1010);
  }

  @Test
  @DisplayName(
      "a current reader skips nothing if its node learns of a write before it knows its end")
  void writeDuringStart() {
    store.write(append("A|1", 1, 1));
    next(open(TAG, true));

    var current = open(TAG, false);
    store.write(append("A|1", 2, 2));

    assertThat(rest(current)).map(Entry::number).containsExactly(1L, 2L);
  }

  @Test
  @DisplayName("an exception fails a reader instead of dropping its chunk, and later readers work")
  void exception() {
    var hasBug = new AtomicBoolean(true);
    var faulty =
        new ReaderHost() {
          @Override
          public void execute(Runnable task) {
            host.execute(task);
          }

          @Override
          public void schedule(Duration delay, Runnable task) {
            host.schedule(delay, task);
          }

          @Override
          public long currentTimeMillis() {
            if (store.fetchedBytes() > 0 && hasBug.getAndSet(false)) {
              throw new ManualHost.InjectedBug();
            }
            return host.currentTimeMillis();
          }
        };
    useGroups(1);
    readers = new NodeReaders(store, faulty, Duration.ZERO, BUDGET);
    writeToRandomGroups(3);
    var ids = new Feed(Kind.IDS, "");

    assertThat(next(open(ids, true))).isCompletedExceptionally();

    assertThat(rest(open(ids, false))).hasSize(3);
    assertThat(readers.budget.bufferedBytes()).isZero();
  }
}
