package io.pekkoraft.internal.projection.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.projection.state.ProjectionRequests.ClaimSlices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SliceHandover;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests which requests the event store accepts when a new release of an application changes the
 * entity types that a projection instance reads.
 */
class EntityTypeRulesTest {
  private static final String NAME = "book";
  private static final String SPLIT = "no longer reads all entity types";

  private long now = 1_000_000;
  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> now);

  /** Each letter is an entity type. */
  private static List<Feed> feeds(String types, int maxSlice) {
    return Stream.of(types.split(""))
        .map(type -> new Feed(Feed.Kind.EVENTS_BY_TYPE, type, 0, maxSlice))
        .toList();
  }

  private ProjectionState state() {
    return group.execute(new ReadProjection(NAME, Optional.empty(), false));
  }

  private void register(String key, String types, int maxSlice) {
    group.execute(new Register(NAME, 0, key, Optional.empty(), feeds(types, maxSlice)));
  }

  private void claimLater(String key) {
    now += SliceHandover.PATIENCE_MILLIS;
    group.execute(new ClaimSlices(NAME, 0, key));
  }

  private Commit prepare(String key, long offset) {
    var next = state().offsetOf(key).next(7, Optional.of(SourcePositions.payloadOf(offset)));
    return new Commit(NAME, 0, List.of(next), Optional.empty());
  }

  private void process(String key, long offset) {
    assertThat(group.execute(prepare(key, offset))).isEqualTo(Outcome.COMMITTED);
  }

  /** Each as "type instance offset". */
  private List<String> positions() {
    return SourcePositions.of(state()).stream()
        .map(it -> it.feed().name() + " " + it.instance().orElse("none") + " " + it.processedTo())
        .sorted()
        .toList();
  }

  @Test
  @DisplayName("an instance can't leave out or replace one of its types, but may list them anew")
  void fewerTypes() {
    register("a", "CO", 1023);
    process("a", 70);

    assertThatThrownBy(() -> register("a", "C", 1023)).hasMessageContaining(SPLIT);
    assertThatThrownBy(() -> register("a", "CP", 1023)).hasMessageContaining(SPLIT);
    assertThatThrownBy(() -> register("b", "C", 511)).hasMessageContaining(SPLIT);
    register("a", "OC", 1023);

    assertThat(positions()).containsExactly("C a 70", "O a 70");
  }

  @Test
  @DisplayName("slices move to another instance with all their types")
  void handover() {
    register("a", "CO", 1023);
    process("a", 70);

    register("b", "CO", 511);
    claimLater("b");
    process("b", 80);

    assertThat(positions()).containsExactly("C a 70", "C b 80", "O a 70", "O b 80");
  }

  @Test
  @DisplayName("an added type begins at the offset, and the older release can commit no more")
  void addedType() {
    register("a", "C", 1023);
    process("a", 70);
    var ofOlderRelease = prepare("a", 80);

    register("a", "CO", 1023);

    assertThat(group.execute(ofOlderRelease)).isNotEqualTo(Outcome.COMMITTED);
    assertThat(positions()).containsExactly("C a 70", "O a 70");
  }

  @Test
  @DisplayName(
      "a type is not added if the offset has moved since the instance looked for its events")
  void outdatedCheck() {
    register("a", "C", 1023);
    process("a", 80);
    var request =
        new Register(
            NAME, 0, "a", Optional.empty(), feeds("CO", 1023), Release.NONE, List.of(), 70);

    assertThatThrownBy(() -> group.execute(request)).hasMessageContaining("an older release");
  }

  @Test
  @DisplayName("a type is not added together with a change of the number of instances")
  void addedInHandover() {
    register("a", "C", 1023);
    process("a", 70);

    assertThatThrownBy(() -> register("b", "CO", 511)).hasMessageContaining("separate deployments");
  }

  @Test
  @DisplayName("a waiting instance does not take slices to which their owner has added a type")
  void addedWhileWaiting() {
    register("a", "C", 1023);
    register("b", "C", 511);
    register("a", "CO", 1023);

    assertThatThrownBy(() -> claimLater("b")).hasMessageContaining(SPLIT);
  }

  @Test
  @DisplayName("one instance takes over from an instance for each type, each at its own offset")
  void combined() {
    register("customers", "C", 1023);
    register("orders", "O", 1023);
    process("customers", 70);
    process("orders", 90);

    register("b", "CO", 511);
    claimLater("b");

    assertThat(positions()).containsExactly("C b 70", "C customers 70", "O b 90", "O orders 90");
  }
}
