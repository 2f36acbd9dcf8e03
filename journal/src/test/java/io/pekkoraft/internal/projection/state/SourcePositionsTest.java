package io.pekkoraft.internal.projection.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ProjectionState.Header;
import io.pekkoraft.internal.projection.state.ProjectionState.Instance;
import io.pekkoraft.internal.projection.state.ProjectionState.Pause;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.Payload;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class SourcePositionsTest {
  @Test
  void slicesThatNoInstanceReadsAreUnprocessed() {
    var state = stateOf(orders(256, 511), SourcePositions.payloadOf(7));

    assertThat(SourcePositions.of(state))
        .containsExactly(
            new Position(orders(256, 511), Optional.of("a"), OptionalLong.of(7)),
            new Position(orders(0, 255), Optional.empty(), OptionalLong.of(0)),
            new Position(orders(512, 1023), Optional.empty(), OptionalLong.of(0)));
  }

  @Test
  void anOffsetThatIsNoSequenceIsNoPosition() {
    var tag = new Feed(Feed.Kind.EVENTS_BY_TAG, "t");
    var state = stateOf(tag, new Payload(1, "SEQ", Bytes.EMPTY));

    assertThat(SourcePositions.of(state))
        .containsExactly(new Position(tag, Optional.of("a"), OptionalLong.empty()));
  }

  private static Feed orders(int minSlice, int maxSlice) {
    return new Feed(Feed.Kind.EVENTS_BY_TYPE, "Order", minSlice, maxSlice);
  }

  private static ProjectionState stateOf(Feed source, Payload offset) {
    return new ProjectionState(
        "orders",
        Header.NONE,
        Optional.empty(),
        List.of(new Instance("a", Pause.NEVER, List.of(source))),
        List.of(StoredOffset.initial("a", false).next(1, Optional.of(offset))));
  }
}
