package io.pekkoraft.internal.projection.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.plugin.query.FeedSources.Element;
import io.pekkoraft.internal.store.reader.FeedQuery;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.pekko.persistence.query.Offset;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link EnvelopeTracker} matches the envelopes of a projection's source with the
 * elements that the query has delivered, and how it tracks uncommitted envelopes. The test acts as
 * both the query and the projection's stream. For simplicity, an offset also serves as its own
 * envelope.
 */
class EnvelopeTrackerTest {
  private final EnvelopeTracker<Offset, Offset> intake =
      new EnvelopeTracker<>(
          new EnvelopeSource<>(null, null, it -> it, it -> 0, null, Optional.empty(), false),
          null,
          null,
          new SourceOrder(SourceOrder.Guarantee.EXACTLY_ONCE),
          null,
          null,
          null,
          null);

  private Offset deliver(long offset, long event) {
    var entry = new Entry(event, "A|1", event, 0, Optional.empty(), "", Optional.empty());
    var element = new Element<>(Offset.sequence(offset), entry, "value", offset == event);
    intake.delivers(FeedQuery.resuming(new Feed(Feed.Kind.ALL_EVENTS, ""), 0, true), element);
    return element.offset();
  }

  /** Imported offsets are consecutive, so a part of event 11 has the offset of event 10. */
  private List<Offset> bufferWholeAndSplitEvent() {
    return List.of(deliver(10, 10), deliver(10, 11), deliver(11, 11), deliver(12, 12));
  }

  @Test
  @DisplayName("behind a buffer, an event is told from the part that has the same offset")
  void eventBeforeParts() {
    assertThat(bufferWholeAndSplitEvent().stream().map(intake::receive))
        .extracting(ReceivedEnvelope::reference, ReceivedEnvelope::isPlaceToResume)
        .containsExactly(
            tuple("10", true), tuple("11", false), tuple("11", true), tuple("12", true));
  }

  @Test
  @DisplayName("a part is not taken for the event before it, which a filter has dropped")
  void droppedEventBeforeParts() {
    assertThat(bufferWholeAndSplitEvent().stream().skip(1).limit(1).map(intake::receive))
        .extracting(ReceivedEnvelope::reference, ReceivedEnvelope::isPlaceToResume)
        .containsExactly(tuple("11", false));
  }

  @Test
  @DisplayName("if the source copies offsets, no commit ends at one in doubt, and each is named")
  void copiedOffsets() {
    bufferWholeAndSplitEvent();

    assertThat(Stream.of(10, 10, 11).map(it -> intake.receive(Offset.sequence(it))))
        .extracting(ReceivedEnvelope::reference, ReceivedEnvelope::isPlaceToResume)
        .containsExactly(tuple("10", false), tuple("11", false), tuple("11", true));
  }

  @Test
  @DisplayName("it is idle only when the last envelope is committed, however many were pending")
  void largeGroups() {
    var all = LongStream.range(0, 10_000).mapToObj(Offset::sequence).map(intake::receive).toList();
    all.forEach(intake::accept);

    intake.committedUpTo(all.get(4999));
    assertThat(intake.isIdle()).isFalse();

    intake.committedUpTo(all.get(9999));
    assertThat(intake.isIdle()).isTrue();
  }
}
