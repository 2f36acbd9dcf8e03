package io.pekkoraft.internal.projection.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ClaimSlices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SliceHandover;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the rules by which the event store moves the slices of a projection from one instance to
 * another, for example when the number of instances changes.
 */
class SliceHandoverTest {
  private static final String NAME = "orders";
  private static final long RUN = 7;
  private static final long OPERATOR = 0;

  private long now = 1_000_000;
  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> now);

  private static Feed slices(int min, int max) {
    return new Feed(Feed.Kind.EVENTS_BY_TYPE, "Order", min, max);
  }

  private ProjectionState state() {
    return group.execute(new ReadProjection(NAME, Optional.empty(), false));
  }

  private void register(String key, Feed... sources) {
    group.execute(new Register(NAME, 0, key, Optional.empty(), List.of(sources)));
  }

  private void claim(String key) {
    group.execute(new ClaimSlices(NAME, 0, key));
  }

  /** Registers an instance whose predecessors do not answer. */
  private void takeOver(String key, Feed source) {
    register(key, source);
    now += SliceHandover.PATIENCE_MILLIS;
    claim(key);
  }

  private Commit prepare(String key, long run, Optional<Payload> offset) {
    return new Commit(NAME, 0, List.of(state().offsetOf(key).next(run, offset)), Optional.empty());
  }

  private Commit prepare(String key, long offset) {
    return prepare(key, RUN, Optional.of(SourcePositions.payloadOf(offset)));
  }

  private void process(String key, long offset) {
    assertThat(group.execute(prepare(key, offset))).isEqualTo(Outcome.COMMITTED);
  }

  private void halvesAt(long first, long second) {
    register("a", slices(0, 511));
    register("b", slices(512, 1023));
    process("a", first);
    process("b", second);
  }

  /** Each as "slices instance offset". */
  private List<String> positions() {
    return SourcePositions.of(state()).stream()
        .sorted(Comparator.comparing(it -> it.feed().minSlice()))
        .map(it ->
            "%d-%d %s %d"
                .formatted(
                    it.feed().minSlice(),
                    it.feed().maxSlice(),
                    it.instance().orElse("none"),
                    it.processedTo()))
        .toList();
  }

  @Test
  @DisplayName("one instance replaces two, begins at the lower offset, and remembers the higher")
  void merge() {
    halvesAt(70, 90);

    takeOver("all", slices(0, 1023));

    assertThat(positions()).containsExactly("0-511 all 70", "512-1023 all 90");
    assertThat(state().offsetOf("all").value()).contains(SourcePositions.payloadOf(70));
    assertThat(state().instanceOrNew("a").isRetired()).isTrue();
    process("all", 80);
    assertThat(positions()).containsExactly("0-511 all 80", "512-1023 all 90");
  }

  @Test
  @DisplayName("a rollback continues where the newer instances have stopped")
  void rollback() {
    halvesAt(70, 90);
    takeOver("all", slices(0, 1023));
    process("all", 80);

    takeOver("a", slices(0, 511));
    takeOver("b", slices(512, 1023));

    assertThat(positions()).containsExactly("0-511 a 80", "512-1023 b 90");
  }

  @Test
  @DisplayName("an owner that answers keeps its slices, and loses them when it falls silent")
  void answeringOwner() {
    halvesAt(70, 90);
    register("c", slices(0, 255));
    for (var round = 0; round < 3; round++) {
      assertThat(SliceHandover.isUnderWay(state().instanceOrNew("a"))).isTrue();
      now += SliceHandover.PATIENCE_MILLIS - 1;
      claim("c");
      claim("a");
      now += 1;
      claim("c");
    }
    assertThat(positions()).containsExactly("0-511 a 70", "512-1023 b 90");
    assertThat(SliceHandover.isUnderWay(state().instanceOrNew("b"))).isFalse();

    now -= SliceHandover.PATIENCE_MILLIS; // A clock that is set back does not prolong the wait.
    claim("c");

    assertThat(positions()).containsExactly("0-255 c 70", "256-511 a 70", "512-1023 b 90");
    assertThat(SliceHandover.isUnderWay(state().instanceOrNew("c"))).isFalse();
  }

  @Test
  @DisplayName("a handover refuses the commits that the former and the new owner have under way")
  void fence() {
    halvesAt(70, 90);
    register("b", slices(256, 1023));
    var late = List.of(prepare("a", 95), prepare("b", 96));

    takeOver("b", slices(256, 1023));

    late.forEach(commit -> assertThat(group.execute(commit)).isEqualTo(Outcome.INTERRUPTED));
  }

  @Test
  @DisplayName("a key that gets other slices leaves the former ones where they were")
  void sameKey() {
    halvesAt(70, 90);
    var late = prepare("a", 95);

    register("a", slices(0, 255));

    assertThat(group.execute(late)).isEqualTo(Outcome.INTERRUPTED);
    process("a", 100);
    assertThat(positions()).containsExactly("0-255 a 100", "256-511 none 70", "512-1023 b 90");
    register("b", slices(256, 511));
    assertThat(positions()).containsExactly("0-255 a 100", "256-511 b 70", "512-1023 none 90");
  }

  @Test
  @DisplayName("slices that nobody has read begin with their first event")
  void widened() {
    register("a", slices(0, 511));
    process("a", 70);
    assertThat(positions()).containsExactly("0-511 a 70", "512-1023 none 0");

    register("a", slices(0, 1023));

    assertThat(positions()).containsExactly("0-511 a 70", "512-1023 a 0");
  }

  @Test
  @DisplayName("an initial offset counts only for slices that have had no owner")
  void initialOffset() {
    register("a", slices(0, 255));
    process("a", 70);
    register("a", slices(256, 511));
    register("b");
    process("b", 50);

    register("b", slices(0, 1023));

    assertThat(positions()).containsExactly("0-255 b 70", "256-511 a 0", "512-1023 b 50");
  }

  @Test
  @DisplayName("an offset that an operator sets back applies to all slices of the instance")
  void offsetSetByHand() {
    halvesAt(70, 90);
    takeOver("all", slices(0, 1023));

    group.execute(prepare("all", OPERATOR, Optional.of(SourcePositions.payloadOf(75))));
    assertThat(positions()).containsExactly("0-511 all 75", "512-1023 all 90");
    group.execute(prepare("all", OPERATOR, Optional.of(SourcePositions.payloadOf(60))));
    assertThat(positions()).containsExactly("0-511 all 60", "512-1023 all 60");
    assertThatThrownBy(() -> group.execute(prepare("a", OPERATOR, Optional.empty())))
        .hasMessageContaining("other instances own slices");
  }

  @Test
  @DisplayName("a pause changes no position, and passes to the instance that takes the slices")
  void pause() {
    halvesAt(70, 90);
    takeOver("all", slices(0, 1023));

    group.execute(new SetPaused(NAME, Optional.of("all"), true, 0));
    takeOver("a", slices(0, 511));

    assertThat(positions()).containsExactly("0-511 a 70", "512-1023 all 90");
    assertThat(state().pauseOf(Optional.of("a")).isPaused()).isTrue();
  }

  @Test
  @DisplayName("an instance with its own offsets may report its queries one by one, uninterrupted")
  void severalQueries() {
    group.execute(prepare("a", RUN, Optional.of(new Payload(1, "", Bytes.EMPTY))));
    var invoices = new Feed(Feed.Kind.EVENTS_BY_TYPE, "Invoice");
    for (var run = 0; run < 2; run++) {
      register("a", slices(0, 1023));
      register("a", slices(0, 1023), invoices);
    }

    assertThat(state().instanceOrNew("a").ownership().changedAt()).isZero();
  }

  @Test
  @DisplayName("what could repeat or lose events is refused")
  void refusals() {
    halvesAt(70, 90);
    var foreign = new Payload(1, "", Bytes.EMPTY);
    group.execute(prepare("b", RUN, Optional.of(foreign)));

    assertThatThrownBy(() -> register("other-job", slices(0, 511)))
        .hasMessageContaining("same slices as instance a");
    assertThatThrownBy(() -> register("tagged", new Feed(Feed.Kind.EVENTS_BY_TAG, "t")))
        .hasMessageContaining("between tags and slices");
    assertThatThrownBy(() -> takeOver("c", slices(512, 767)))
        .hasMessageContaining("offset of instance b is not a Sequence");
  }

  @Test
  @DisplayName("in any order of requests, each slice has one position, and only a commit moves it")
  void anyOrder() {
    var random = new Random(1);
    var expected = new long[8]; // For each eighth of the slices.
    register("0", slices(0, 1023));
    for (var step = 1; step <= 400; step++) {
      var key = "" + random.nextInt(4);
      var action = random.nextInt(4);
      now += random.nextInt(2000);
      if (action == 0) {
        var size = 1024 >> random.nextInt(4);
        var min = random.nextInt(1024 / size) * size;
        var source = slices(min, min + size - 1);
        if (state().instances().stream().noneMatch(it -> it.sources().contains(source))) {
          register(key, source);
        }
      } else if (action == 1) {
        claim(key);
      } else if (!state().instanceOrNew(key).readShares().isEmpty()) {
        var from =
            state().offsetOf(key).value().map(it -> SourcePositions.numberOf(it).orElseThrow());
        var to = from.orElse(0L) + random.nextInt(step);
        for (var share : state().instanceOrNew(key).readShares()) {
          for (var eighth : eighthsOf(share.feed())) {
            assertThat(from.orElse(0L)).isLessThanOrEqualTo(expected[eighth]);
            expected[eighth] = Math.max(expected[eighth], to);
          }
        }
        process(key, to);
      }

      var positions = SourcePositions.of(state());
      assertThat(positions.stream().mapToInt(it -> eighthsOf(it.feed()).length).sum()).isEqualTo(8);
      for (var position : positions) {
        for (var eighth : eighthsOf(position.feed())) {
          assertThat(position.processedTo()).isEqualTo(expected[eighth]);
        }
      }
    }
  }

  private static int[] eighthsOf(Feed feed) {
    return IntStream.rangeClosed(feed.minSlice() / 128, feed.maxSlice() / 128).toArray();
  }
}
