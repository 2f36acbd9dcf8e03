package io.pekkoraft.internal.projection.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.OrderSkip;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SkipRecord.Reason;
import io.pekkoraft.internal.projection.state.SkipSummary;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that the stored list of the envelopes that a projection has skipped is either consistent
 * with the projection's offsets or marked as incomplete.
 */
class SkipRulesTest {
  private static final String NAME = "sums";

  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> 1_000_000);

  @BeforeEach
  void registerView() {
    group.execute(new Register(NAME, 0, "a", Optional.of(List.of()), List.of()));
  }

  private static SkipRecord skip(Object offset, Reason reason) {
    return new SkipRecord("a", offset.toString(), reason, "java.io.IOException", 5);
  }

  private static Commit commit(String name, long revision, SkipRecord skip) {
    var offset = new StoredOffset("a", false, revision, 1, Optional.empty());
    return new Commit(name, 0, List.of(offset), Optional.empty(), List.of(skip));
  }

  private SkipSummary summaryOf(String name) {
    return group.execute(new ReadProjection(name, Optional.empty(), false)).skips();
  }

  private List<SkipRecord> list() {
    return group.execute(new ReadSkips(NAME, 0));
  }

  @Test
  @DisplayName("a skip is stored only with its offset, and once")
  void withItsOffset() {

    var first = skip(7, Reason.STRATEGY);
    group.execute(commit(NAME, 1, first));
    group.execute(commit(NAME, 1, first));
    group.execute(commit(NAME, 2, first));
    var late = group.execute(commit(NAME, 1, skip(8, Reason.STRATEGY)));

    assertThat(late).isEqualTo(Outcome.OFFSET_MOVED);
    assertThat(list()).containsExactly(first);
    assertThat(summaryOf(NAME).count()).isEqualTo(1);
  }

  @Test
  @DisplayName("a skip that the list has no room for is counted as unlisted")
  void bound() {

    for (var number = 1; number <= SkipSummary.MAX_LISTED; number++) {
      group.execute(commit(NAME, number, skip(number, Reason.STRATEGY)));
    }
    assertThat(summaryOf(NAME).hasUnlisted()).isFalse();
    group.execute(commit(NAME, SkipSummary.MAX_LISTED + 1, skip(0, Reason.STRATEGY)));

    assertThat(list()).hasSize(SkipSummary.MAX_LISTED);
    assertThat(summaryOf(NAME).count()).isEqualTo(SkipSummary.MAX_LISTED + 1);
    assertThat(summaryOf(NAME).hasUnlisted()).isTrue();
  }

  @Test
  @DisplayName("long offsets end the list earlier")
  void boundInBytes() {

    for (var number = 1; number <= 30; number++) {
      group.execute(commit(NAME, number, skip(number + "x".repeat(10_000), Reason.STRATEGY)));
    }

    assertThat(list()).hasSize(26);
    assertThat(summaryOf(NAME).hasUnlisted()).isTrue();
  }

  @Test
  @DisplayName("an offset that is set by hand marks a view, and no other projection")
  void moved() {

    group.execute(new Register("mails", 0, "a", Optional.empty(), List.of()));

    group.execute(commit(NAME, 1, skip(7, Reason.MOVED)));
    group.execute(commit("mails", 1, skip(7, Reason.MOVED)));

    assertThat(summaryOf(NAME).isMoved()).isTrue();
    assertThat(summaryOf("mails").isMoved()).isFalse();
  }

  @Test
  @DisplayName("an order lasts until it is followed")
  void order() {

    group.execute(new OrderSkip(NAME, 0, "a", "8"));

    group.execute(commit(NAME, 1, skip(7, Reason.STRATEGY)));
    assertThat(summaryOf(NAME).orderOf("a")).contains("8");
    group.execute(commit(NAME, 2, skip(8, Reason.OPERATOR)));
    assertThat(summaryOf(NAME).orderOf("a")).isEmpty();
  }

  @Test
  @DisplayName("a new generation has no skips, and takes no late order")
  void newBuild() {

    group.execute(commit(NAME, 1, skip(7, Reason.MOVED)));

    group.execute(new Clear(NAME, 0, /* drops= */ false));

    assertThat(group.execute(new OrderSkip(NAME, 0, "a", "8"))).isFalse();
    assertThat(summaryOf(NAME)).isEqualTo(SkipSummary.NONE);
    assertThat(list()).isEmpty();
  }
}
