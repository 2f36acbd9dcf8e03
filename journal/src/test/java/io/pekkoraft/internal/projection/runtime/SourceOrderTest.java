package io.pekkoraft.internal.projection.runtime;

import static io.pekkoraft.internal.projection.runtime.SourceOrder.Guarantee.AT_LEAST_ONCE;
import static io.pekkoraft.internal.projection.runtime.SourceOrder.Guarantee.AT_MOST_ONCE;
import static io.pekkoraft.internal.projection.runtime.SourceOrder.Guarantee.EXACTLY_ONCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.projection.runtime.SourceOrder.Guarantee;
import io.pekkoraft.internal.projection.runtime.SourceOrder.Violation;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.reader.FeedQuery;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongFunction;
import org.apache.pekko.persistence.query.Offset;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link SourceOrder} detects a projection source that merges, splits, reorders or
 * repeats envelopes in a way that could lose or duplicate events. The test acts as the queries, the
 * stream and the commits of one run (execution) of a projection instance.
 */
class SourceOrderTest {
  private static final String ACCEPTED = "accepted";
  private static final String LOSS = "marked as incomplete";

  private SourceOrder order = new SourceOrder(EXACTLY_ONCE);
  private long envelopes;

  private static Offset at(long offset) {
    return Offset.sequence(offset);
  }

  private FeedQuery open(String type, long after, boolean isLive) {
    var query = FeedQuery.resuming(new Feed(Feed.Kind.EVENTS_BY_TYPE, type), after, isLive);
    order.opens(query);
    return query;
  }

  private ReceivedEnvelope<Object> received(
      Object envelope, Object offset, boolean isPlaceToResume) {
    return new ReceivedEnvelope<>(
        envelope, offset, envelopes++, isPlaceToResume, Optional.empty(), 0, Optional.empty());
  }

  /** Returns the message of the violation, if there is one. */
  private static String verdict(Runnable check) {
    try {
      check.run();
      return ACCEPTED;
    } catch (Violation violation) {
      assertThat(violation.losesEvent).isEqualTo(violation.getMessage().contains(LOSS));
      return violation.getMessage();
    }
  }

  private String arrive(Object offset, Object envelope) {
    return verdict(() -> order.verify(received(envelope, offset, true)));
  }

  private String arrive(Object offset) {
    return arrive(offset, offset);
  }

  private void accept(long... offsets) {
    for (var offset : offsets) {
      assertThat(arrive(at(offset))).isEqualTo(ACCEPTED);
    }
  }

  @Test
  @DisplayName("a merge is rejected at its first envelope, although no offset has gone back yet")
  void laggingQuery() {
    for (var guarantee : Guarantee.values()) {
      for (var offset : List.of(at(10), 10L)) {
        order = new SourceOrder(guarantee);
        var customers = open("Customer", 0, true);
        open("Order", 0, true);

        order.delivers(customers, 10);

        assertThat(arrive(offset)).contains("RaftProjection.eventsBySlices").doesNotContain(LOSS);
      }
    }
  }

  @Test
  @DisplayName("a sorted merge is accepted, because the other query is always ahead")
  void sortedMerge() {
    var customers = open("Customer", 0, true);
    var orders = open("Order", 0, true);
    order.delivers(customers, 10);
    order.delivers(orders, 20);
    accept(10);

    order.delivers(customers, 30);

    accept(20);
  }

  @Test
  @DisplayName("a merge with offsets of the application's own type is accepted")
  void ownOffsets() {
    order.delivers(open("Customer", 0, true), 10);
    open("Order", 0, true);

    assertThat(arrive("customers=10 orders=0")).isEqualTo(ACCEPTED);
  }

  @Test
  @DisplayName("neither a lookup for an event nor a query that follows another is a merge")
  void otherQueries() {
    var current = open("Order", 0, false);
    var live = open("Order", 0, true);
    order.delivers(current, 10);
    open("Customer", 0, false);
    accept(10);

    order.delivers(live, 20);

    accept(20);
  }

  @Test
  @DisplayName("a split event is rejected, and only the offsets before it can still be stored")
  void split() {
    for (var guarantee : List.of(EXACTLY_ONCE, AT_LEAST_ONCE)) {
      order = new SourceOrder(guarantee);
      accept(5, 10);

      assertThat(arrive(at(10), "second part")).contains("Split a record").doesNotContain(LOSS);

      assertThat(order.tryCommit(at(5))).isTrue();
      assertThat(order.tryCommit(at(10))).isFalse();
    }
  }

  @Test
  @DisplayName("a part that arrives after the commit of its offset has begun is reported as lost")
  void latePart() {
    accept(10);
    order.tryCommit(at(10));

    assertThat(arrive(at(10), "second part")).contains(LOSS);
  }

  @Test
  @DisplayName("envelopes may share an offset where a restart can't lose more than it may anyway")
  void harmlessSharing() {
    accept(10);
    assertThat(verdict(() -> order.verify(received("part of 11", at(10), false))))
        .isEqualTo(ACCEPTED);

    order = new SourceOrder(AT_MOST_ONCE);
    accept(10);
    assertThat(arrive(at(10), "second part")).isEqualTo(ACCEPTED);

    order = new SourceOrder(AT_LEAST_ONCE);
    arrive("Monday", "first");
    assertThat(arrive("Monday", "second")).isEqualTo(ACCEPTED);

    order = new SourceOrder(EXACTLY_ONCE);
    order.opens(FeedQuery.resuming(new Feed(Feed.Kind.STATES_BY_TAG, "t"), 0, false));
    accept(10);
    assertThat(arrive(at(10), "a state that has changed during the query")).isEqualTo(ACCEPTED);
  }

  @Test
  @DisplayName("after an overtaken envelope, no further commit begins")
  void overtaken() {
    for (var guarantee : Guarantee.values()) {
      order = new SourceOrder(guarantee);
      accept(1, 3, 10);
      order.tryCommit(at(1));

      assertThat(arrive(at(5))).contains("mapAsyncUnordered").doesNotContain(LOSS);

      assertThat(order.tryCommit(at(3))).as("offset 2 may still be on its way").isFalse();
      assertThat(order.tryCommit(at(10))).isFalse();
    }
  }

  @Test
  @DisplayName("an envelope that a commit has passed is reported as lost, for each type of offset")
  void overtakenByCommit() {
    List<LongFunction<Object>> types =
        List.of(
            Offset::sequence,
            number -> number,
            number -> (int) number,
            number -> Offset.timestamp(Instant.ofEpochSecond(number)),
            number -> Offset.timeBasedUUID(new UUID(number << 32 | 0x1000, 0)));
    for (var type : types) {
      order = new SourceOrder(EXACTLY_ONCE);
      arrive(type.apply(10));
      order.tryCommit(type.apply(10));

      assertThat(arrive(type.apply(5))).contains(LOSS);
    }
  }

  @Test
  @DisplayName("a source that begins again is no loss, and only an at-least-once handler gets it")
  void repetition() {
    for (var guarantee : Guarantee.values()) {
      // Before the start, at the start, the first of the run, a recent one, and the previous one.
      for (var offset : List.of(3, 5, 6, 1990, 2000)) {
        order = new SourceOrder(guarantee);
        order.beginsAfter(Optional.of(at(5)));
        for (var next = 6; next <= 2000; next++) {
          accept(next);
        }
        order.tryCommit(at(2000));

        assertThat(arrive(at(offset)))
            .contains(guarantee == AT_LEAST_ONCE ? ACCEPTED : "twice")
            .doesNotContain(LOSS);
      }
    }
  }

  @Test
  @DisplayName("a source must begin after its stored offset, unless the handler allows repetition")
  void inclusiveStart() {
    for (var guarantee : List.of(EXACTLY_ONCE, AT_MOST_ONCE)) {
      order = new SourceOrder(guarantee);
      order.beginsAfter(Optional.of("Monday"));

      assertThat(arrive("Monday")).contains("start after the offset");
    }
  }

  @Test
  @DisplayName("the flow of a handler may drop envelopes, but not reorder or duplicate them")
  void flow() {
    var all = List.of(1, 2, 3).stream().map(it -> received(it, at(it), true)).toList();
    for (var again : all.subList(1, 3)) {
      order = new SourceOrder(AT_LEAST_ONCE);
      assertThat(verdict(() -> order.verifyOutOfFlow(all.get(0)))).isEqualTo(ACCEPTED);
      assertThat(verdict(() -> order.verifyOutOfFlow(all.get(2)))).isEqualTo(ACCEPTED);

      assertThat(verdict(() -> order.verifyOutOfFlow(again))).contains("must not reorder");
      assertThat(order.tryCommit(at(3))).isFalse();
    }
  }
}
