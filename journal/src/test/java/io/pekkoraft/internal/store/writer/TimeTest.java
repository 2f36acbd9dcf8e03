package io.pekkoraft.internal.store.writer;

import static io.pekkoraft.internal.store.TestEvents.append;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.clock.LogicalClock;
import io.pekkoraft.internal.core.common.clock.TestClocks;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRequest.FindTime;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.internal.store.schema.OfflineRegrouping;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the offsets and times that the writer of an event group records when its wall clock is
 * wrong. The times are recorded in write markers, which end each write in a batch, and in time
 * marks, which searches by time use to find offsets.
 */
class TimeTest {
  private static final Duration YEAR = Duration.ofDays(365);

  private final TestClocks world = new TestClocks(ZERO);
  private final TestClocks.Machine machine = world.machines.get(0);
  private HybridClock clock = new HybridClock(new LogicalClock(), machine.clock);
  private final LoggedGroup group = new LoggedGroup(clock);
  private final List<Written> written = new ArrayList<>();

  private record Written(Instant trueTime, Mutations.WriteMarker writeMarker) {
    long bias() {
      return Offsets.microsOf(writeMarker.first()) - EpochMicros.of(trueTime);
    }
  }

  private void restart(Duration skew) {
    machine.skew = skew;
    machine.restart();
    clock = new HybridClock(new LogicalClock(), machine.clock);
    group.elect(clock, 0);
  }

  private void run(Duration time) {
    for (var second = 0; second < time.toSeconds(); second++) {
      world.pass(ofSeconds(1));
      clock.keepBias();
    }
  }

  /** One write in each of so many periods of 10 s. */
  private Written write(int count) {
    return write(group, count);
  }

  private Written write(LoggedGroup group, int count) {
    for (var i = 0; i < count; i++) {
      run(ofSeconds(5));
      var reply = group.submit(append("A|" + written.size(), 1, 1));
      while (group.commit()) {}
      assertThat(reply).isCompleted();
      written.add(
          new Written(world.now(), group.log().get(group.log().size() - 1).writeMarkers().get(0)));
      run(ofSeconds(5));
    }
    return written.get(written.size() - 1);
  }

  private List<Written> foundSince(Instant time, InMemoryEventGroup data, List<Written> writes) {
    var now = machine.clock.now();
    var present = Math.max(now.micros(), now.baselineMicros());
    var ranges = data.execute(new FindTime(0, EpochMicros.of(time), present, now.baselineStart()));
    return writes.stream().filter(it -> ranges.contains(it.writeMarker().first())).toList();
  }

  /** Also after the keys were spread over two groups. */
  private void assertFoundSince(Instant time, int first) {
    var expected = written.subList(first, written.size());
    assertThat(foundSince(time, group.data(), written)).isEqualTo(expected);

    var halves =
        Stream.generate(() ->
                new InMemoryEventGroup(
                    ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 1))
            .limit(2)
            .toList();
    OfflineRegrouping.copy(List.of(group.data()), halves);
    halves.forEach(half -> assertThat(foundSince(time, half, written)).isEqualTo(expected));
  }

  private void assertFoundByTrueTime(int from, int to) {
    for (var i = from; i < to; i++) {
      assertFoundSince(written.get(i).trueTime(), i);
    }
    assertFoundSince(world.now(), written.size());
    assertFoundSince(world.now().plusSeconds(30), written.size());
  }

  @ParameterizedTest
  @ValueSource(longs = {7200, 31_536_000, -7200, -31_536_000})
  @DisplayName("a jump moves no offset, makes its stamps uncertain, and misleads no later search")
  void jump(long seconds) {
    write(2);
    machine.skew = ofSeconds(seconds);
    var during = write(2);
    machine.skew = ZERO;
    assertFoundByTrueTime(0, 4);
    var after = write(2);

    assertThat(during.writeMarker().time().isTrusted()).isFalse();
    assertThat(during.writeMarker().time().instant())
        .isEqualTo(during.trueTime().plusSeconds(seconds));
    assertThat(after.writeMarker().time().isTrusted()).isTrue();
    assertThat(written).allMatch(it -> it.bias() == 1);
    assertFoundByTrueTime(0, 6);
  }

  @Test
  @DisplayName("a jump forward that lasts moves the offsets only after the settling time")
  void lastingJump() {
    machine.skew = YEAR;
    assertThat(write(1).bias()).isOne();
    run(ClusterClock.SETTLING_TIME);

    assertThat(write(1).bias()).isEqualTo(YEAR.toNanos() / 1000 + 1);
  }

  @Test
  @DisplayName("after a start with a clock that was ahead, offsets advance with the time again")
  void startAhead() {
    write(2);
    restart(YEAR);
    write(2);
    restart(ZERO);
    run(ofSeconds(5));
    assertFoundSince(world.now(), 4);
    var bias = write(3).bias();
    run(Duration.ofMinutes(10));

    assertThat(write(2).bias()).isEqualTo(bias);
    assertFoundByTrueTime(0, 3);
    assertFoundByTrueTime(6, 9);
  }

  @Test
  @DisplayName("when the date of such a start comes, only its own events count as written then")
  void dateComes() {
    restart(Duration.ofHours(1));
    write(2);
    restart(ZERO);
    write(4);
    run(Duration.ofHours(2));

    assertThat(foundSince(written.get(5).trueTime(), group.data(), written))
        .containsExactly(written.get(0), written.get(1), written.get(5));
  }

  @Test
  @DisplayName(
      "while a clock is behind since its start, a reader with the true time misses nothing")
  void readerKnowsBetter() {
    write(3);
    restart(Duration.ofHours(-1));

    assertFoundSince(written.get(1).trueTime(), 1);
  }

  @Test
  @DisplayName("a start with a clock that is far behind hides no event, and leaves no bias")
  void startBehind() {
    write(2);
    restart(YEAR.multipliedBy(-57));
    write(2);
    assertThat(foundSince(written.get(1).trueTime(), group.data(), written))
        .contains(written.get(1));
    machine.skew = ZERO;
    write(2);
    run(ClusterClock.SETTLING_TIME);

    assertThat(write(1).bias()).isOne();
    assertFoundByTrueTime(0, 3);
    assertFoundByTrueTime(5, 7);
  }

  @Test
  @DisplayName("a clock that is set back for good dates the events from then on")
  void corrected() {
    restart(YEAR);
    write(2);
    machine.skew = ZERO;
    write(3);
    run(ClusterClock.SETTLING_TIME);
    write(4);

    for (var i : List.of(3, 4, 7, 8)) {
      assertFoundSince(written.get(i).trueTime(), i);
    }
    assertFoundSince(world.now(), 9);
  }

  private InMemoryEventGroup mergedWith(LoggedGroup other) {
    var merged =
        new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 1);
    OfflineRegrouping.copy(List.of(group.data(), other.data()), List.of(merged));
    return merged;
  }

  @Test
  @DisplayName("after a merge, a group that was idle does not pass for one whose clock was behind")
  void mergeOfIdleGroup() {
    var idle = new LoggedGroup(clock);
    write(1);
    write(idle, 2);
    var last = write(8);
    restart(ZERO);

    assertThat(foundSince(last.trueTime(), mergedWith(idle), written)).containsExactly(last);
  }

  @Test
  @DisplayName("after a merge, a jump in one group does not date the later writes of another")
  void mergeAfterJump() {
    var other = new LoggedGroup(clock);
    write(1);
    machine.skew = Duration.ofHours(1);
    var misdated = write(other, 1);
    machine.skew = ZERO;
    var last = write(3);
    run(Duration.ofHours(1));

    assertThat(foundSince(last.trueTime(), mergedWith(other), written))
        .containsExactly(misdated, last);
  }

  @Test
  @DisplayName("after a merge, a start with a clock that was behind still hides no event")
  void mergeAfterStartBehind() {
    var other = new LoggedGroup(clock);
    write(1);
    write(other, 1);
    write(8);
    restart(YEAR.negated());
    other.elect(clock, 0);
    var behind = List.of(write(1), write(other, 1), write(1));
    restart(ZERO);

    assertThat(foundSince(behind.get(0).trueTime(), mergedWith(other), written)).isEqualTo(behind);
  }

  @Test
  @DisplayName("nodes that hear of offsets a year ahead at different times have the same bias")
  void sameBias() {
    var other = new HybridClock(new LogicalClock(), machine.clock);
    clock.observe(Offsets.at(EpochMicros.of(world.now().plus(YEAR).plusMillis(1234))));
    run(ofSeconds(60));
    other.observe(clock.logical().latest());
    world.pass(Duration.ofMillis(900));

    assertThat(other.now()).isEqualTo(clock.now()).isGreaterThan(clock.logical().latest());
  }

  @ParameterizedTest
  @ValueSource(longs = {3, 10, 17, 3600})
  @DisplayName("nodes that disagree about the time do not raise each other's offsets without end")
  void noRatchet(long seconds) {
    var other =
        new HybridClock(
            new LogicalClock(), new TestClocks(ofSeconds(-seconds)).machines.get(0).clock);
    var start = clock.now();
    for (var i = 0; i < 100; i++) {
      other.observe(clock.now());
      clock.observe(other.now());
    }

    assertThat(Offsets.microsOf(clock.now()) - Offsets.microsOf(start))
        .isLessThanOrEqualTo(4_000_000);
  }

  @Test
  @DisplayName("a writer waits for the clocks of other nodes, but only for a while")
  void waitsForClock() {
    var cluster = new TestClocks(YEAR, ZERO, ZERO);
    group.elect(new HybridClock(new LogicalClock(), cluster.machines.get(0).clock), 0);
    var reply = group.submit(append("A|1", 1, 1));
    while (group.commit()) {}
    assertThat(reply).isNotDone();
    cluster.exchange();
    group.pass(Duration.ofMillis(50));
    while (group.commit()) {}

    var writeMarker = group.log().get(group.log().size() - 1).writeMarkers().get(0);
    assertThat(new Written(cluster.now(), writeMarker).bias()).isOne();

    cluster.machines.get(1).restart();
    group.elect(new HybridClock(new LogicalClock(), cluster.machines.get(1).clock), 0);
    reply = group.submit(append("A|2", 1, 1));
    while (group.commit()) {}
    group.pass(WriterActor.CLOCK_PATIENCE.plusSeconds(1));
    while (group.commit()) {}
    assertThat(reply).isCompleted();
  }
}
