package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewHandler;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.projection.testkit.javadsl.ProjectionTestKit;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.concurrent.duration.FiniteDuration;

/**
 * Tests views, the read models that projections fill in the event store, including their rows,
 * indexes, queries and paging. The tests run on RocksDB and use the public API.
 */
@FullTier
class ViewTest extends ProjectionFixture {
  record Item(String text, BigDecimal number, Instant time) implements CborSerializable {}

  private static final ViewIndex<Item, String> TEXT = ViewIndex.text("text", Item::text);
  private static final ViewIndex<Item, Number> NUMBER = ViewIndex.number("number", Item::number);
  private static final ViewIndex<Item, Instant> TIME = ViewIndex.instant("time", Item::time);
  private static final ViewIndex<Long, Number> VALUE = ViewIndex.number("value", value -> value);
  private static final Comparator<String> BY_CODE_POINTS =
      Comparator.comparing(text -> text.codePoints().toArray(), Arrays::compare);

  private final Random random = new Random(1);

  private View<Long> sums() {
    return View.of(name, Long.class);
  }

  private static void addToTotal(ViewTransaction<Long> rows, long number) {
    rows.update("total", 0L, total -> total + number);
  }

  private static <R> List<ViewRow<R>> read(View<R> view, ViewQuery<R, ?> query) throws Exception {
    return await(ViewReader.of(system, view).stream(query).runWith(Sink.seq(), system));
  }

  private static <R> Map<String, R> rowsOf(View<R> view) throws Exception {
    return read(view, view.byKey()).stream()
        .collect(Collectors.toMap(ViewRow::key, ViewRow::value));
  }

  private <R> void fill(View<R> view, long last, ViewHandler<Long, R> handler) throws Exception {
    spawn(RaftProjection.exactlyOnce(id, new Numbers(last), view, handler));
    awaitOffset(last);
  }

  private String anyText() {
    var letters = List.of("\0", "a", "b", "\uffff", Character.toString(0x10000));
    return random
        .ints(random.nextInt(4), 0, letters.size())
        .mapToObj(letters::get)
        .collect(Collectors.joining());
  }

  private BigDecimal anyNumber() {
    return BigDecimal.valueOf(random.nextInt(-21, 22), random.nextInt(-2, 3));
  }

  private Instant anyTime() {
    return Instant.ofEpochSecond(random.nextInt(-3, 3) * 200L, random.nextInt(3) * 200L);
  }

  @Test
  @DisplayName(
      "after random changes, each range of the keys and of each index has the rows of a model")
  void queries() throws Exception {

    var view = View.of(name, Item.class).withIndex(TEXT).withIndex(NUMBER).withIndex(TIME);
    var changes =
        Stream.generate(() ->
                Map.entry(
                    anyText(),
                    Optional.of(
                            new Item(
                                random.nextInt(9) == 0 ? null : anyText(), anyNumber(), anyTime()))
                        .filter(it -> random.nextInt(5) > 0)))
            .limit(3000)
            .toList();
    var model = new TreeMap<String, Item>(BY_CODE_POINTS);
    changes.forEach(
        change -> model.compute(change.getKey(), (key, old) -> change.getValue().orElse(null)));

    fill(
        view,
        changes.size(),
        (rows, number) -> {
          var change = changes.get(number.intValue() - 1);
          change
              .getValue()
              .ifPresentOrElse(
                  item -> rows.put(change.getKey(), item), () -> rows.delete(change.getKey()));
        });

    var all =
        model.entrySet().stream().map(it -> new ViewRow<>(it.getKey(), it.getValue())).toList();
    assertThat(await(stored.state(Optional.empty())).view().orElseThrow().rows())
        .isEqualTo(all.size());
    for (var round = 0; round < 8; round++) {
      new Order<>(
              view,
              all,
              view.byKey(),
              ViewRow::key,
              Comparator.comparing(Object::toString, BY_CODE_POINTS))
          .check(anyText(), anyText());
      new Order<>(view, all, view.by(TEXT), row -> row.value().text(), BY_CODE_POINTS)
          .check(anyText(), anyText());
      new Order<>(
              view,
              all,
              view.by(NUMBER),
              row -> row.value().number(),
              Comparator.comparingDouble(Number::doubleValue))
          .check(anyNumber().doubleValue(), anyNumber().longValue());
      new Order<>(view, all, view.by(TIME), row -> row.value().time(), Instant::compareTo)
          .check(anyTime(), anyTime());
    }
  }

  private record Order<V>(
      View<Item> view,
      List<ViewRow<Item>> all,
      ViewQuery<Item, V> query,
      Function<ViewRow<Item>, V> valueOf,
      Comparator<V> order) {
    void check(V one, V other) throws Exception {
      expect(query.equalTo(one), it -> order.compare(it, one) == 0);
      expect(query.above(one), it -> order.compare(it, one) > 0);
      expect(query.atMost(one), it -> order.compare(it, one) <= 0);
      expect(
          query.atLeast(one).below(other),
          it -> order.compare(it, one) >= 0 && order.compare(it, other) < 0);
      if (one instanceof String prefix) {
        expect(query.startingWith(one), it -> ((String) it).startsWith(prefix));
      }
    }

    void expect(ViewQuery<Item, V> narrowed, Predicate<V> matches) throws Exception {
      var expected = new ArrayList<>(all);
      expected.removeIf(row -> valueOf.apply(row) == null || !matches.test(valueOf.apply(row)));
      expected.sort(Comparator.comparing(valueOf, order));
      for (var directed : List.of(narrowed, narrowed.descending())) {
        assertThat(read(view, directed)).isEqualTo(expected);
        var page = await(ViewReader.of(system, view).page(directed, 3));
        assertThat(page.rows()).isEqualTo(expected.stream().limit(3).toList());
        assertThat(page.nextPageToken().isPresent()).isEqualTo(expected.size() > 3);
        if (expected.size() > 3) {
          assertThat(read(view, directed.after(page.nextPageToken().get())))
              .isEqualTo(expected.subList(3, expected.size()));
        }
        Collections.reverse(expected);
      }
    }
  }

  @Test
  @DisplayName("a page token does not contain the key of the next row, in either direction")
  void tokenHidesNextRow() throws Exception {
    var keys = List.of("ann", "bob", "eve");
    fill(sums(), 3, (rows, number) -> rows.put(keys.get(number.intValue() - 1), number));
    var reader = ViewReader.of(system, sums());
    for (var query : List.of(sums().byKey(), sums().byKey().descending())) {
      var token = await(reader.page(query, 1)).nextPageToken().orElseThrow();
      assertThat(new String(Base64.getUrlDecoder().decode(token), StandardCharsets.ISO_8859_1))
          .doesNotContain("bob");
      assertThat(await(reader.page(query.after(token), 1)).rows())
          .containsExactly(new ViewRow<>("bob", 2L));
    }
  }

  @Test
  @DisplayName("a page token reveals no row outside of its query, and ends with a drop")
  void tokens() throws Exception {

    fill(sums(), 5, (rows, number) -> rows.put("" + number, number));
    var reader = ViewReader.of(system, sums());
    var all = sums().byKey();
    var token = await(reader.page(all, 1)).nextPageToken().orElseThrow();

    assertThat(read(sums(), all.atLeast("5").after(token))).containsExactly(new ViewRow<>("5", 5L));
    for (var wrong : List.of(all.after("no token"), all.after(""), all.descending().after(token))) {
      assertThatThrownBy(() -> await(reader.page(wrong, 1)))
          .hasCauseInstanceOf(IllegalArgumentException.class);
    }
    clear(true);
    assertThatThrownBy(() -> await(reader.page(all.after(token), 1)))
        .hasMessageContaining("was dropped");
  }

  @Test
  @DisplayName(
      "instances that all change one row each apply their envelopes once, also if they run twice")
  void sharedRow() throws Exception {

    for (var key : List.of("1", "2", "3", "1", "2", "3")) {
      spawn(
          RaftProjection.exactlyOnce(
                  ProjectionId.of(name, key), new Numbers(3000), sums(), ViewTest::addToTotal)
              .withRestartBackoff(SHORT, SHORT, 0));
    }

    awaitValue(this::offsets, Map.of("1", 3000L, "2", 3000L, "3", 3000L)::equals);
    assertThat(rowsOf(sums())).isEqualTo(Map.of("total", 3L * 3000 * 3001 / 2));
  }

  @Test
  @DisplayName(
      "a handler sees all earlier changes, also if its keys depend on rows, or it catches"
          + " everything")
  void dependentReads() throws Exception {

    fill(
        sums(),
        40,
        (rows, number) -> {
          long count;
          try {
            count = rows.get("count").orElse(0L);
          } catch (Throwable e) {
            count = -100;
          }
          rows.put("count", count + 1);
          rows.update("row" + count % 7, 0L, old -> old + rows.get("count").orElseThrow());
        });

    var expected = new HashMap<>(Map.of("count", 40L));
    LongStream.range(0, 40)
        .forEach(count -> expected.merge("row" + count % 7, count + 1, Long::sum));
    assertThat(rowsOf(sums())).isEqualTo(expected);
  }

  @Test
  @DisplayName("a failing handler leaves none of its changes, and only its envelope is skipped")
  void skip() throws Exception {

    var projection =
        RaftProjection.exactlyOnce(
            id,
            new Numbers(5),
            sums(),
            (rows, number) -> {
              addToTotal(rows, number);
              if (number == 3) {
                throw new IOException("Bad envelope");
              }
            });
    spawn(projection);
    assertThat(awaitFailure()).contains("Bad envelope");
    assertThat(rowsOf(sums())).isEqualTo(Map.of("total", 3L));
    stopAll();

    spawn(projection.withRecoveryStrategy(HandlerRecoveryStrategy.retryAndSkip(1, SHORT)));

    awaitOffset(5L);
    assertThat(rowsOf(sums())).isEqualTo(Map.of("total", 12L));
  }

  @Test
  @DisplayName("what can't be stored fails with its key and the limit")
  void limits() throws Exception {

    var view =
        View.of(name, Object.class)
            .withIndex(ViewIndex.text("text", row -> row instanceof String text ? text : null))
            .withIndex(
                ViewIndex.numbers(
                    "each",
                    row ->
                        row instanceof Integer count
                            ? IntStream.range(0, count).boxed().toList()
                            : null));
    fill(view, 200, (rows, number) -> rows.put("old" + number, "x".repeat(1024)));
    var leaked = new AtomicReference<ViewTransaction<Object>>();
    Map<String, Consumer<ViewTransaction<Object>>> mistakes =
        Map.of(
            "\"big\".* 100000 bytes; at most 9\\d{4} ",
            rows -> rows.put("big", new byte[100_000]),
            "\"k+\".* key of 1025 bytes; at most 1024 ",
            rows -> rows.get("k".repeat(1025)),
            "\"long\".* indexed value of 1025 bytes; at most 1024 ",
            rows -> rows.put("long", "x".repeat(1025)),
            "\"odd\".* can't be serialized",
            rows -> rows.put("odd", new Object()),
            "\"null\".* must not be null",
            rows -> rows.put("null", null),
            "exceeds the limit of 32 MiB",
            rows -> IntStream.range(0, 900).forEach(it -> rows.put("new" + it, new byte[40_000])),
            "\"many\".* has 1001 values for index each:number.*; at most 1000 ",
            rows -> rows.put("many", 1001),
            "have the parts .text., but this one is a ViewKey of .text, number.",
            rows -> rows.get(ViewKey.of("a", 1)),
            "does not have table other",
            rows -> rows.table(ViewTable.of("other", Long.class)).get("a"),
            "outside of its handler",
            rows -> leaked.get().delete("old1"));

    for (var mistake : mistakes.entrySet()) {
      stopAll();
      spawn(
          RaftProjection.exactlyOnce(
              id,
              new Numbers(202),
              view,
              (rows, number) -> {
                leaked.compareAndSet(null, rows);
                if (number == 202) {
                  mistake.getValue().accept(rows);
                }
              }));

      assertThat(awaitFailure()).containsPattern(mistake.getKey());
      assertThat(offsets()).isEqualTo(Map.of("1", 201L));
    }
    assertThat(rowsOf(view)).hasSize(200);
  }

  @Test
  @DisplayName("envelopes whose rows exceed one commit together are divided, and so is a page")
  void largeRows() throws Exception {

    var view = View.of(name, String.class);

    fill(
        view,
        120,
        (rows, number) -> rows.update("" + number % 60, "", old -> old + "x".repeat(30_000)));

    assertThat(await(ViewReader.of(system, view).page(view.byKey(), 100)).rows())
        .hasSize(60)
        .allMatch(row -> row.value().length() == 60_000);
  }

  @Test
  @DisplayName("a new index is refused until it has all rows, and again after a write without it")
  void newIndex() throws Exception {

    ViewHandler<Long, Long> handler = (rows, number) -> rows.put("" + number % 1000, -number);
    var indexed = sums().withIndex(VALUE);
    for (var last : List.of(1000L, 3000L)) {
      fill(sums(), last, handler);
      stopAll();
      assertThatThrownBy(() -> read(indexed, indexed.by(VALUE)))
          .hasMessageContaining("does not have all rows yet");

      fill(indexed, last + 10, handler);
      awaitBackfill();

      assertThat(read(indexed, indexed.by(VALUE)).stream().map(ViewRow::value))
          .isEqualTo(LongStream.range(-last - 10, -last + 990).boxed().toList());
      stopAll();
    }
  }

  private void awaitBackfill() throws Exception {
    awaitValue(
        () -> await(stored.state(Optional.empty())).view().orElseThrow().indexes(),
        indexes -> indexes.backfillFrom().isEmpty());
  }

  @Test
  @DisplayName("an index that computes other values is refused until it has a new name")
  void changedIndex() throws Exception {
    ViewHandler<Long, Long> handler = (rows, number) -> rows.put("%04d".formatted(number), number);
    Function<Long, Number> original = row -> row == 5 ? null : row;
    fill(sums().withIndex(ViewIndex.number("value", original)), 3000, handler);
    List<Function<Long, Number>> changes =
        List.of(
            row -> row,
            row -> row == 7 ? null : original.apply(row),
            row -> original.apply(Math.min(row, 2990)));

    for (var changed : changes) {
      stopAll();
      var view = sums().withIndex(ViewIndex.number("value", changed));
      spawn(RaftProjection.exactlyOnce(id, new Numbers(3001), view, handler));

      assertThat(awaitFailure()).contains("Index value:number", "a new name");
      assertThat(offsets()).isEqualTo(Map.of("1", 3000L));
    }

    stopAll();
    var renamed = ViewIndex.<Long>number("value-2", row -> row);
    var view = sums().withIndex(renamed);
    fill(view, 3001, handler);
    awaitBackfill();
    assertThat(read(view, view.by(renamed))).hasSize(3001);
  }

  /** Scala's {@code Map[Long, Int]} has these type arguments at run time. */
  record Orders(Map<Object, Object> byProduct) implements CborSerializable {}

  @Test
  @DisplayName("a row that is read back as a different row is refused, with the name of the field")
  void changedRow() throws Exception {
    var row = new Orders(Map.of(7L, 1));

    spawn(
        RaftProjection.exactlyOnce(
            id, new Numbers(1), View.of(name, Orders.class), (rows, number) -> rows.put("a", row)));

    assertThat(awaitFailure()).contains(Orders.class.getName(), "Orders.byProduct.keySet()");
  }

  record Draft(long number, @JsonIgnore String author) implements CborSerializable {}

  @Test
  @DisplayName("a row is refused if its serializer leaves an indexed field out")
  void ignoredField() throws Exception {
    var view = View.of(name, Draft.class).withIndex(ViewIndex.text("author", Draft::author));

    spawn(
        RaftProjection.exactlyOnce(
            id, new Numbers(1), view, (rows, number) -> rows.put("a", new Draft(number, "ann"))));

    assertThat(awaitFailure()).contains("loses its value for index author:text");
  }

  @Test
  @DisplayName("a row that can't be read does not keep a handler from replacing it")
  void unreadableRow() throws Exception {
    var length = ViewIndex.number("value", String::length);
    fill(View.of(name, String.class).withIndex(length), 1, (rows, number) -> rows.put("a", "text"));
    stopAll();

    fill(sums().withVersion(2).withIndex(VALUE), 2, (rows, number) -> rows.put("a", number));

    assertThat(rowsOf(sums())).isEqualTo(Map.of("a", 2L));
  }

  @Test
  @DisplayName("a rebuild clears rows and offsets together, and a paused projection stays paused")
  void rebuild() throws Exception {

    fill(sums(), 4, ViewTest::addToTotal);
    await(stored.setPaused(Optional.empty(), true));

    clear(false);
    assertThat(rowsOf(sums())).isEmpty();
    assertThat(offsets()).isEmpty();
    await(stored.setPaused(Optional.empty(), false));

    awaitOffset(4L);
    assertThat(rowsOf(sums())).isEqualTo(Map.of("total", 10L));
  }

  private void append(String persistenceId, String event, Long... importedOffsets)
      throws Exception {
    var store = PluginStore.get(system);
    var record =
        new EventRecord(1, 0, "writer", await(store.encode(event)), "", Optional.empty(), Set.of());
    await(store.ask(Append.imported(persistenceId, List.of(record), List.of(importedOffsets))));
  }

  private Projection<?> countingWords(int lastSlice, Predicate<String> fails) {
    return RaftProjection.exactlyOnce(
        ProjectionId.of(name, "0-" + lastSlice),
        EventSourcedProvider.<String>eventsBySlices(
            system, RaftReadJournal.Identifier(), name, 0, lastSlice),
        sums(),
        (rows, envelope) -> {
          assertThat(fails.test(envelope.event())).isFalse();
          rows.update(envelope.event(), 0L, count -> count + 1);
        });
  }

  @Test
  @DisplayName("at most once, a restart does not repeat a part that has no offset of its own")
  void partsAtMostOnce() throws Exception {
    append(name + "|imported", "a bad c", 3L);
    append(name + "|later", "d");
    var calls = new CopyOnWriteArrayList<String>();

    spawn(
        RaftProjection.atMostOnce(
            id,
            EventSourcedProvider.<String>eventsBySlices(
                system, RaftReadJournal.Identifier(), name, 0, 1023),
            () ->
                Handler.fromFunction(envelope -> {
                  calls.add(envelope.event());
                  return calls.equals(List.of("a", "bad"))
                      ? CompletableFuture.failedStage(new IllegalStateException("On purpose."))
                      : CompletableFuture.completedStage(Done.done());
                })));

    awaitValue(() -> calls, it -> it.contains("d"));
    assertThat(calls).containsExactly("a", "bad", "d");
  }

  @Test
  @DisplayName("the parts of a split event are recognized by a source that copies their offsets")
  void copiedOffsets() throws Exception {
    var events =
        EventSourcedProvider.<String>eventsBySlices(
            system, RaftReadJournal.Identifier(), name, 0, 1023);
    var copying =
        new SourceProvider<Offset, EventEnvelope<String>>() {
          @Override
          public CompletionStage<Source<EventEnvelope<String>, NotUsed>> source(
              Supplier<CompletionStage<Optional<Offset>>> offset) {
            return events.source(offset);
          }

          @Override
          public Offset extractOffset(EventEnvelope<String> envelope) {
            return Offset.sequence(((Sequence) envelope.offset()).value());
          }

          @Override
          public long extractCreationTime(EventEnvelope<String> envelope) {
            return envelope.timestamp();
          }
        };
    append(name + "|imported", "a b c", 5L);

    spawn(
        RaftProjection.exactlyOnce(
            id,
            copying,
            sums(),
            (rows, envelope) -> {
              assertThat(envelope.event()).isNotEqualTo("b");
              rows.update(envelope.event(), 0L, count -> count + 1);
            }));

    assertThat(awaitFailure()).contains("number 1 of " + name);
    assertThat(rowsOf(sums())).isEmpty();
  }

  @Test
  @DisplayName(
      "the parts of a split event take effect once, also where they have no offsets of their own")
  void splitEvents() throws Exception {

    append(name + "|imported", "a b c", 7L);
    append(name + "|new", "d e f g h i");
    for (var failing : List.of("b", "h")) {
      spawn(countingWords(1023, failing::equals));
      assertThat(awaitFailure()).contains("number 1 of " + name);
      stopAll();
    }

    spawn(countingWords(1023, word -> false));

    assertThat(awaitValue(() -> rowsOf(sums()), rows -> rows.size() == 9).values())
        .containsOnly(1L);
  }

  @Test
  @DisplayName("Projection's test kit gets an element for each committed envelope")
  void testSink() throws Exception {

    ProjectionTestKit.create(system)
        .runWithTestSink(
            RaftProjection.exactlyOnce(id, new Numbers(9), sums(), ViewTest::addToTotal),
            sink -> {
              for (var total : List.of(1L, 3L, 6L)) {
                sink.requestNext(FiniteDuration.create(1, TimeUnit.MINUTES));
                assertThat(await(ViewReader.of(system, sums()).get("total")).orElseThrow())
                    .isGreaterThanOrEqualTo(total);
              }
            });
  }
}
