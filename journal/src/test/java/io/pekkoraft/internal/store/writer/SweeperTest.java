package io.pekkoraft.internal.store.writer;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.keyKinds;
import static io.pekkoraft.internal.store.writer.ScriptedGroup.MAX_HOLD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.pekkoraft.internal.projection.state.ProjectionHolds;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.SweepRequests.Held;
import io.pekkoraft.internal.store.SweepRequests.Holder;
import io.pekkoraft.internal.store.SweepRequests.ReadHeld;
import io.pekkoraft.internal.store.replica.EarlierDeletion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SweeperTest {
  private static final Duration STEP = Duration.ofSeconds(2);

  private final ScriptedGroup group = new ScriptedGroup();

  /** Whether each read of the projections might have been stale. */
  private final List<Boolean> surveys = new ArrayList<>();

  private ScriptedGroup.Node node;

  @BeforeEach
  void viewThatHasProcessedNothing() {
    node = newLeader();
    node.run(TestRows.register("v", List.of()));
    deleteThreeEventsOf("A|1");
  }

  private ScriptedGroup.Node newLeader() {
    var next = group.new Node();
    next.survey =
        (mayBeStale, callback) -> {
          surveys.add(mayBeStale);
          callback.accept(
              ProjectionHolds.of(group.data.execute(new ListProjections(0, true))), null);
        };
    group.elect(next, 0);
    group.settle();
    return next;
  }

  private void deleteThreeEventsOf(String id) {
    node.run(append(id, 1, 3));
    node.run(new DeleteEvents(id, 3));
  }

  private void pass(Duration time) {
    for (var left = time; left.toMillis() > 0; left = left.minus(STEP)) {
      group.host.pass(STEP);
      group.settle();
    }
  }

  private int events() {
    return keyKinds(group.data).replaceAll("[^e]", "").length();
  }

  private long end() {
    return node.run(Watch.end(0)).join().lastOffset();
  }

  private Held held() {
    return node.run(new ReadHeld(0, 0, false)).join();
  }

  @Test
  @DisplayName("the writer counts what waits, sweeps it when the view has passed, and then rests")
  void release() {
    for (var id = 2; id <= 150; id++) {
      deleteThreeEventsOf("A|" + id);
    }
    pass(STEP.multipliedBy(3));
    assertThat(held().holders())
        .extracting(Holder::projection, Holder::events)
        .containsExactly(tuple("v", 450L));
    assertThat(surveys)
        .as("only a new deletion needs linearizable reads")
        .startsWith(false, true, true);

    node.run(TestRows.processedTo("v", end()));
    pass(STEP.multipliedBy(2));

    assertThat(events()).isZero();
    assertThat(held()).isEqualTo(new Held(Long.MAX_VALUE, List.of()));
    assertThat(group.host.hasTimers()).isFalse();
  }

  @Test
  @DisplayName("the wait ends in time across a change of the leader, and the sweep has its age")
  void expiry() {
    pass(MAX_HOLD.dividedBy(2));
    node.writer.leadershipLost();
    node = newLeader();
    pass(MAX_HOLD.dividedBy(8).multipliedBy(3));
    deleteThreeEventsOf("A|2");
    assertThat(events()).isEqualTo(6);

    pass(MAX_HOLD.dividedBy(8));

    assertThat(events()).isEqualTo(3);
    var ages = new ArrayList<Duration>();
    group.log.forEach(
        it -> it.forEach((key, value) -> {}, key -> ages.add(EarlierDeletion.ageIn(key))));
    assertThat(Collections.max(ages)).isBetween(MAX_HOLD.dividedBy(8).multipliedBy(7), MAX_HOLD);
  }

  @Test
  @DisplayName("a group that does not answer holds events back, but not beyond the limit")
  void silentGroup() {
    node.survey = (mayBeStale, callback) -> callback.accept(null, new IllegalStateException());

    pass(MAX_HOLD.dividedBy(2));
    assertThat(events()).isEqualTo(3);
    pass(MAX_HOLD.dividedBy(2));
    assertThat(events()).isZero();
  }

  @Test
  @DisplayName("after a long stop, the projections get some time to start")
  void longStop() {
    node.writer.leadershipLost();
    pass(MAX_HOLD.multipliedBy(2));
    node = newLeader();

    pass(Duration.ofMinutes(1));
    assertThat(events()).isEqualTo(3);
    pass(Duration.ofMinutes(4));
    assertThat(events()).isZero();
  }

  @Test
  @DisplayName("a nearly full disk ends the wait")
  void fullDisk() {
    group.writeRefusal = Optional.of("full");

    pass(STEP);

    assertThat(events()).isZero();
  }

  @Test
  @DisplayName("a forced erasure ends the wait at once, but only for the deletions before it")
  void forced() {
    var awaited = end();
    deleteThreeEventsOf("A|2");

    assertThat(node.run(new ReadHeld(0, awaited, false)).join().sweptTo()).isLessThan(awaited);
    pass(STEP);
    assertThat(events()).isEqualTo(6);
    node.run(new ReadHeld(0, awaited, true));
    pass(STEP.multipliedBy(2));

    assertThat(events()).isEqualTo(3);
    assertThat(held().sweptTo()).isGreaterThanOrEqualTo(awaited);
  }
}
