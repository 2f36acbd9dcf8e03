package io.pekkoraft.internal.store.plugin.query;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.TimeRanges;
import io.pekkoraft.internal.store.TimeRanges.Range;
import io.pekkoraft.internal.store.client.StoredEvent;
import io.pekkoraft.internal.store.reader.ActorHost;
import io.pekkoraft.internal.store.reader.FeedReader;
import io.pekkoraft.internal.store.reader.NodeReaders;
import io.pekkoraft.internal.store.writer.ScriptedStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the pages that {@link EventSearch} returns for a range of time, on three in-memory event
 * groups.
 */
@FullTier
class EventSearchTest {
  /** The clock of the store begins at 1 ms. */
  private static final Instant START = Instant.ofEpochMilli(TestEvents.START_MICROS / 1000 + 1);

  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT = ActorTestKit.create();

  private static final ActorHost HOST = new ActorHost(KIT.system(), "readers", () -> 0);

  private final ScriptedStore store = new ScriptedStore(3);
  private final NodeReaders readers = new NodeReaders(store, HOST, Duration.ZERO, 1 << 20);
  private final FeedEntries entries = new FeedEntries(readers, store, store.clock(), Duration.ZERO);

  private void writeEachMinute(int count, int bytes) {
    for (var minute = 0; minute < count; minute++) {
      var event = TestEvents.event(1, "w", bytes).withTimestamp(0);
      store.write(new Append(minute + " min", 0, List.of(event)));
      store.pass(Duration.ofMinutes(1));
    }
  }

  private void migrate(long offset, Instant time, int bytes) {
    var event = TestEvents.event(1, "w", bytes).withTimestamp(time.toEpochMilli());
    store.write(Append.imported("row " + offset, List.of(event), List.of(offset)));
  }

  private static Instant minute(int number) {
    return START.plusSeconds(60L * number);
  }

  private List<List<String>> pages(Instant since, Instant until, int limit) throws Exception {
    var pages = new ArrayList<List<String>>();
    for (var next = OptionalLong.of(0); next.isPresent(); ) {
      var search = new EventSearch(entries, new Feed(Feed.Kind.ALL_EVENTS, ""), since, until);
      var events = await(search.run(next.getAsLong(), limit, KIT.system()));
      pages.add(events.stream().map(StoredEvent::persistenceId).toList());
      next = search.next();
    }
    return pages;
  }

  @Test
  @DisplayName("a range has its start and lacks its end, and the pages have each event once")
  void range() throws Exception {
    writeEachMinute(9, 1);

    assertThat(pages(minute(2), minute(6), 2)).hasToString("[[2 min, 3 min], [4 min, 5 min]]");
    assertThat(pages(minute(7).plusNanos(1), Instant.MAX, 9)).hasToString("[[8 min]]");
    assertThat(pages(Instant.MIN, minute(0).plusNanos(1), 9)).hasToString("[[0 min]]");
  }

  @Test
  @DisplayName("a search reads little outside its range, and large events end a page early")
  void bounded() throws Exception {
    writeEachMinute(200, 200_000);

    assertThat(pages(minute(100), minute(108), 1000)).extracting(List::size).containsExactly(6, 2);
    assertThat(store.fetchedBytes()).isLessThan(60 * 200_000L);
  }

  @Test
  @DisplayName("a migrated event is found behind later ones, which may fill a whole page")
  void unorderedTimes() throws Exception {
    for (var offset = 1; offset <= 90; offset++) {
      migrate(offset, minute(-1), 200_000);
    }
    migrate(91, minute(-9), 1);
    migrate(92, minute(-10), 1);
    writeEachMinute(1, 1);

    assertThat(pages(minute(-10), minute(-5), 1)).hasToString("[[], [row 91], [row 92]]");
  }

  private void undelete(String id, Instant time) {
    var event = TestEvents.event(1, "w", 1).withTimestamp(time.toEpochMilli());
    var history = new EventPage(List.of(event), List.of(), false, 1, 0, 0);
    store.write(new Undelete(id, 0, history, Optional.empty(), Optional.empty()));
    store.pass(Duration.ofMinutes(1));
  }

  @Test
  @DisplayName("an undeleted event is found once, by its timestamp")
  void undeleted() throws Exception {
    writeEachMinute(3, 1);
    undelete("a", minute(0));
    undelete("b", minute(2));
    undelete("c", minute(0));

    assertThat(pages(minute(0), minute(1), 9)).hasToString("[[0 min, a, c]]");
    assertThat(pages(minute(0), minute(1), 1)).hasToString("[[0 min], [a], [c]]");
    assertThat(pages(minute(2), minute(3), 9)).hasToString("[[2 min, b]]");
  }

  @Test
  @DisplayName("a search is not among the readers that the status shows")
  void unlisted() throws Exception {
    var listed = new CopyOnWriteArrayList<FeedReader>();
    writeEachMinute(3, 1);
    store.beforeEachRequest(request -> listed.addAll(readers.running()));

    assertThat(pages(Instant.MIN, Instant.MAX, 9).get(0)).hasSize(3);
    assertThat(listed).isEmpty();
  }

  @Test
  @DisplayName("the writes before a time include those after a clock was set back")
  void clockSetBack() {
    var base = Offsets.IMPORT_LIMIT;
    var ahead = new Range(base + 10, base + 20);
    var reachedAgain = new Range(base + 30, base + 40);

    assertThat(lastBefore(List.of(ahead), base + 25)).isEqualTo(base + 25);
    assertThat(lastBefore(List.of(ahead, reachedAgain), base + 40)).isEqualTo(base + 30);
  }

  private long lastBefore(List<Range> late, long end) {
    var ranges = new TimeRanges(late, end, Offsets.IMPORT_LIMIT - 1, List.of());
    return new TimeStart(0, false, store.layout(), Map.of(0, ranges)).lastBefore();
  }
}
