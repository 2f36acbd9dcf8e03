package io.pekkoraft.internal.store.plugin.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.TestEvents;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class OwnSlicesTest {
  private final int slice = Slices.sliceOf("Order|1");
  private final OwnSlices own =
      new OwnSlices(
          List.of(new Share(new Feed(Feed.Kind.EVENTS_BY_TYPE, "Order", slice, slice), 70)));

  private static Entry entry(String persistenceId, long offset) {
    return Entry.of(offset, persistenceId, TestEvents.event(1, "writer", 1));
  }

  @Test
  @DisplayName("an instance gets only the unprocessed entries of the slices that it owns")
  void onlyUnprocessed() {
    assertThat(own.includes(entry("Order|1", 70))).isFalse();
    assertThat(own.includes(entry("Order|1", 71))).isTrue();
    assertThat(own.includes(entry("Order|2", 71))).isFalse();
  }

  @Test
  @DisplayName("each entity type continues where its own former owner has stopped")
  void severalTypes() {
    var both =
        new OwnSlices(
            List.of(
                new Share(new Feed(Feed.Kind.EVENTS_BY_TYPE, "Customer"), 70),
                new Share(new Feed(Feed.Kind.EVENTS_BY_TYPE, "Order"), 90)));

    assertThat(both.includes(entry("Customer|1", 80))).isTrue();
    assertThat(both.includes(entry("Order|1", 80))).isFalse();
  }
}
