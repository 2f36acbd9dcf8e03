package io.pekkoraft.internal.projection.rules;

import static io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild.Step.BEGIN;
import static io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild.Step.CANCEL;
import static io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild.Step.FREEZE;
import static io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild.Step.SWITCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.projection.state.ProjectionRequests;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RollBack;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.internal.store.schema.Keys;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how the event store handles a view that has two builds during a rebuild, or that two
 * releases of an application write to. A build consists of the offsets and rows of a projection
 * since it was created or since a rebuild started.
 */
class BuildRulesTest {
  private static final String NAME = "sums";
  private static final Release OLD = new Release(1, "orders");
  private static final Release NEW = new Release(2, "orders, phone");

  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> 1_000_000);

  @BeforeEach
  void start() {
    register(0, OLD);
  }

  private void register(long buildNumber, Release release) {
    group.execute(
        new Register(
            NAME, buildNumber, "a", Optional.of(List.of()), List.of(), release, List.of()));
  }

  private ProjectionState state() {
    return group.execute(new ReadProjection(NAME, Optional.empty(), false));
  }

  /** Reads a row, and writes it. All commits have one run, which counts as the only writer. */
  private Outcome write(long buildNumber, Release release, String key) {
    var offset =
        state().in(buildNumber).stream()
            .flatMap(it -> it.offsets().stream())
            .findFirst()
            .orElse(StoredOffset.initial("a", false));
    var row =
        group.execute(new ReadRows(NAME, buildNumber, List.of(TestRows.key(key)))).rows().get(0);
    var transaction =
        new Transaction(
            Optional.of("a"),
            List.of(),
            List.of(RowRead.of(row)),
            List.of(),
            List.of(TestRows.put(key, "value")),
            new Reservation(7, 0, 0, 0),
            release.version());
    return group.execute(
        new Commit(
            NAME,
            buildNumber,
            List.of(offset.next(7, Optional.empty())),
            Optional.of(transaction)));
  }

  private void fillSeveralBatches(long buildNumber) {
    IntStream.range(0, 100).forEach(number -> write(buildNumber, OLD, "x".repeat(500) + number));
  }

  private void step(long buildNumber, ChangeRebuild.Step step) {
    group.execute(new ChangeRebuild(NAME, buildNumber, step));
  }

  private boolean isServed(String key) {
    var read = new ReadRows(NAME, ProjectionRequests.SERVED, List.of(TestRows.key(key)));
    return group.execute(read).rows().get(0).value().isPresent();
  }

  private Set<Long> buildsOnDisk() {
    return LongStream.range(0, 5).filter(this::hasKeys).boxed().collect(Collectors.toSet());
  }

  private boolean hasKeys(long buildNumber) {
    var found = new boolean[1];
    var prefix = new ProjectionKeys(NAME, buildNumber).prefix;
    group.scan(prefix, Keys.endOf(prefix), (key, value) -> !(found[0] = true));
    return found[0];
  }

  @Test
  @DisplayName("readers get the old rows, which stay current, until one write switches them")
  void rebuild() {
    fillSeveralBatches(0);
    step(1, BEGIN);
    write(0, OLD, "old");
    write(1, OLD, "new");
    assertThat(List.of(isServed("old"), isServed("new"))).containsExactly(true, false);

    step(1, FREEZE);
    step(1, SWITCH);

    assertThat(List.of(isServed("old"), isServed("new"))).containsExactly(false, true);
    assertThat(write(0, OLD, "late")).isEqualTo(Outcome.INTERRUPTED);
    assertThat(buildsOnDisk()).containsExactly(1L);
  }

  @Test
  @DisplayName("the old generation is frozen before the switch, and goes on after a cancellation")
  void freeze() {
    step(1, BEGIN);
    step(1, SWITCH);
    assertThat(state().header().buildNumber()).isZero();

    step(1, FREEZE);
    assertThat(write(0, OLD, "row")).isEqualTo(Outcome.INTERRUPTED);
    assertThat(write(1, OLD, "row")).isEqualTo(Outcome.COMMITTED);

    step(1, CANCEL);
    assertThat(write(0, OLD, "row")).isEqualTo(Outcome.COMMITTED);
  }

  @Test
  @DisplayName(
      "the old generation goes on after a thaw, and only an operator's switch needs no freeze")
  void thaw() {
    step(1, BEGIN);
    step(1, FREEZE);
    step(1, ChangeRebuild.Step.THAW);
    step(1, FREEZE); // A late repetition.
    assertThat(write(0, OLD, "row")).isEqualTo(Outcome.COMMITTED);

    step(1, ChangeRebuild.Step.FINISH);
    assertThat(state().header().buildNumber()).isEqualTo(1);
  }

  @Test
  @DisplayName("a rebuild that is cancelled or replaced is swept, and its late requests do nothing")
  void cancelled() {
    write(0, OLD, "old");
    step(1, BEGIN);
    fillSeveralBatches(1);
    step(3, BEGIN);
    fillSeveralBatches(3);
    assertThat(buildsOnDisk()).containsExactlyInAnyOrder(0L, 3L);

    step(3, CANCEL);
    var before = state();
    for (var buildNumber : List.of(1L, 3L)) {
      Arrays.stream(ChangeRebuild.Step.values()).forEach(late -> step(buildNumber, late));
      assertThat(write(buildNumber, OLD, "late")).isEqualTo(Outcome.INTERRUPTED);
    }

    assertThat(state()).isEqualTo(before);
    assertThat(buildsOnDisk()).containsExactly(0L);
    assertThat(isServed("old")).isTrue();
  }

  @Test
  @DisplayName("a drop removes both generations, and a pause holds for both")
  void dropAndPause() {
    step(1, BEGIN);
    fillSeveralBatches(0);
    fillSeveralBatches(1);

    group.execute(new SetPaused(NAME, Optional.of("a"), true, 0));
    assertThat(List.of(write(0, OLD, "row"), write(1, OLD, "row")))
        .containsOnly(Outcome.INTERRUPTED);

    group.execute(new Clear(NAME, 0, true));
    assertThat(write(1, OLD, "late")).isEqualTo(Outcome.INTERRUPTED);
    assertThat(buildsOnDisk()).isEmpty();
  }

  @Test
  @DisplayName("an older release can write all rows but those that a newer one has written")
  void newerRow() {
    register(0, NEW);
    write(0, NEW, "ann");
    register(0, OLD);

    assertThat(write(0, OLD, "bob")).isEqualTo(Outcome.COMMITTED);
    assertThat(write(0, OLD, "ann")).isEqualTo(Outcome.NEWER_ROW);
    assertThat(write(0, NEW, "bob")).isEqualTo(Outcome.COMMITTED);
  }

  @Test
  @DisplayName("a release whose rows have other fields is refused, unless its version differs too")
  void versionNotRaised() {
    assertThatThrownBy(() -> register(0, new Release(OLD.version(), NEW.shape())))
        .hasMessageContaining("withVersion(2)");
  }

  @Test
  @DisplayName("an older release takes no part in the rebuild for a newer one")
  void rebuildByOlderRelease() {
    register(0, NEW);
    step(1, BEGIN);

    assertThatThrownBy(() -> register(1, OLD)).hasMessageContaining("waits for a release");
    group.execute(new RollBack(NAME, NEW.version()));
    register(1, OLD);
  }

  @Test
  @DisplayName("after a rollback the older release writes all rows, until a newer one starts again")
  void rollBack() {
    register(0, NEW);
    write(0, NEW, "ann");
    write(0, NEW, "bob");
    var rollBack = new RollBack(NAME, NEW.version());

    group.execute(rollBack);
    register(0, OLD);
    assertThat(write(0, OLD, "ann")).isEqualTo(Outcome.COMMITTED);

    register(0, new Release(3, NEW.shape()));
    group.execute(rollBack);
    assertThat(write(0, OLD, "bob")).isEqualTo(Outcome.NEWER_ROW);
  }
}
