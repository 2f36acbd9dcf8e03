package io.pekkoraft.internal.projection.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RetireInstance;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.DeletionHolds.Hold;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests which deleted events the event store still retains for a projection after an operator has
 * retired one of the projection's instances.
 */
class RetireInstanceTest {
  private static final String NAME = "mail";
  private static final Feed A = new Feed(Feed.Kind.EVENTS_BY_TAG, "a");
  private static final Feed B = new Feed(Feed.Kind.EVENTS_BY_TAG, "b");

  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> 1);

  private ProjectionState state() {
    return group.execute(new ReadProjection(NAME, Optional.empty(), false));
  }

  private long buildNumber() {
    return state().header().buildNumber();
  }

  private void register(String key, Feed... sources) {
    group.execute(new Register(NAME, buildNumber(), key, Optional.empty(), List.of(sources)));
  }

  private Commit commitOf(String key, long offset) {
    var next = state().offsetOf(key).next(7, Optional.of(SourcePositions.payloadOf(offset)));
    return new Commit(NAME, buildNumber(), List.of(next), Optional.empty());
  }

  private RetireInstance retirementOf(String key) {
    return new RetireInstance(NAME, buildNumber(), key, state().offsetOf(key).revision());
  }

  private List<Hold> holds() {
    return ProjectionRules.DECIDER.holds(group).holds();
  }

  @Test
  @DisplayName("a retired instance holds nothing, until it starts again at its offset")
  void retireAndReturn() {
    register("a", A);
    register("b", B);
    group.execute(commitOf("b", 40));
    var retirement = retirementOf("b");
    var lateCommit = commitOf("b", 80);

    assertThat(group.execute(retirement)).isTrue();
    assertThat(group.execute(retirement)).as("a repetition").isTrue();
    assertThat(group.execute(lateCommit)).isEqualTo(Outcome.INTERRUPTED);
    assertThat(holds()).containsExactly(new Hold(NAME, A, 0));

    register("b");
    assertThat(group.execute(retirement)).as("a late repetition").isFalse();
    assertThat(holds()).contains(new Hold(NAME, B, 40));
  }

  @Test
  @DisplayName("the tag of a retired instance is not missed as a source from before a rebuild")
  void formerSource() {
    register("a", A);
    register("b", B);
    group.execute(new Clear(NAME, 0, /* drops= */ false));
    register("a", A);
    register("b", B);

    group.execute(retirementOf("b"));

    assertThat(holds()).containsExactly(new Hold(NAME, A, 0));
  }

  @Test
  @DisplayName("retired slices hold their events for as long as others of their type are read")
  void slices() {
    var lower = new Feed(Feed.Kind.EVENTS_BY_TYPE, "Cart", 0, 511);
    var upper = new Feed(Feed.Kind.EVENTS_BY_TYPE, "Cart", 512, 1023);
    var orders = new Feed(Feed.Kind.EVENTS_BY_TYPE, "Order");
    register("orders", orders);
    register("lower", lower);
    register("upper", upper);
    group.execute(commitOf("upper", 40));

    group.execute(retirementOf("upper"));
    assertThat(holds()).contains(new Hold(NAME, upper, 40));

    group.execute(retirementOf("lower"));
    assertThat(holds()).containsExactly(new Hold(NAME, orders, 0));
  }
}
