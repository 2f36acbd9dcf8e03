package io.pekkoraft.internal.core.common.clock;

import static io.pekkoraft.internal.core.common.clock.ClusterClock.MAX_SKEW;
import static io.pekkoraft.internal.core.common.clock.ClusterClock.SETTLING_TIME;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.clock.TestClocks.Machine;
import io.pekkoraft.testkit.Watchdog;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
public class ClusterClockTest {
  private static final Duration YEAR = Duration.ofDays(365);

  private final TestClocks jvm = new TestClocks(ZERO);
  private final Machine alone = jvm.machines.get(0);
  private final TestClocks cluster = new TestClocks(ZERO, ZERO, ZERO);
  private final Machine a = cluster.machines.get(0);
  private final Machine b = cluster.machines.get(1);
  private final Machine c = cluster.machines.get(2);

  private static void assertRight(Machine... machines) {
    for (var machine : machines) {
      assertThat(machine.isTrusted()).as(machine.name + " is trusted").isTrue();
      assertThat(machine.error()).as("the error of " + machine.name).isZero();
      assertThat(machine.baselineError()).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {2, -2, 86_400, -31_536_000})
  @DisplayName("in one JVM, the time is uncertain during a jump, and trusted at once after it")
  void jump(long seconds) {
    var since = alone.clock.observedSinceMillis();
    alone.skew = ofSeconds(seconds);
    jvm.run(ofSeconds(8));

    assertThat(alone.isTrusted()).isFalse();
    assertThat(alone.error()).isEqualTo(1000 * seconds);
    assertThat(alone.baselineError()).isZero();

    alone.skew = ZERO;

    assertRight(alone);
    assertThat(alone.clock.observedSinceMillis()).isEqualTo(since);
    assertThat(alone.clock.revokedRange()).isEmpty();
  }

  @Test
  @DisplayName("three nodes read the times of the example in the class comment")
  void example() {
    var hours = Duration.ofHours(3);
    cluster.run(ofSeconds(60));
    a.skew = hours;
    cluster.run(ofSeconds(60));
    assertRight(a);

    c.skew = hours.negated();
    cluster.run(ofSeconds(60));
    assertThat(a.clock.now().hasMajority()).isFalse();
    assertThat(a.baselineError()).isZero();

    cluster.machines.forEach(it -> it.skew = hours);
    cluster.run(ofSeconds(60));
    assertThat(a.isTrusted()).isFalse();
    assertThat(a.error()).isEqualTo(hours.toMillis());
    assertThat(a.baselineError()).isZero();

    cluster.machines.forEach(it -> it.skew = ZERO);
    cluster.exchange();
    assertRight(a);
  }

  @Test
  @DisplayName("the baseline follows small steps")
  void smallSteps() {
    for (var step = 1; step <= 5; step++) {
      alone.skew = ofMillis(300 * step);
      assertThat(alone.isTrusted()).isTrue();
      assertThat(alone.baselineError()).isEqualTo(300 * step);
    }
  }

  @Test
  @DisplayName("a corrected clock is trusted after the settling time, which each jump begins anew")
  void settlingTime() {
    alone.skew = YEAR;
    alone.restart();
    alone.skew = ofSeconds(60);
    jvm.run(SETTLING_TIME.minusSeconds(1));
    alone.skew = ZERO;
    var corrected = jvm.now();
    jvm.run(SETTLING_TIME.minusSeconds(1));
    assertThat(alone.isTrusted()).isFalse();

    jvm.run(ofSeconds(1));

    assertRight(alone);
    assertThat(alone.clock.observedSinceMillis()).isEqualTo(corrected.toEpochMilli());
  }

  @Test
  @DisplayName(
      "a return to the previous baseline is trusted at once, and revokes the times between")
  void revokes() {
    cluster.run(ofSeconds(5));
    var since = a.clock.observedSinceMillis();
    cluster.machines.forEach(it -> it.skew = YEAR);
    cluster.run(SETTLING_TIME.plusSeconds(2));
    var first = a.clock.read();
    c.restart();
    cluster.run(ofSeconds(100));
    var last = c.clock.read();
    assertThat(List.of(first, last)).allMatch(ClockReading::isTrusted);

    cluster.machines.forEach(it -> it.skew = ZERO);
    cluster.exchange();
    assertRight(a, b, c);
    b.restart();
    cluster.exchange();

    for (var machine : cluster.machines) {
      assertThat(machine.clock.revokedRange()).isPresent();
      var revoked = machine.clock.revokedRange().orElseThrow();
      assertThat(revoked.firstMillis()).isBetween(first.millis() - 5000, first.millis());
      assertThat(revoked.lastMillis()).isBetween(last.millis(), last.millis() + 5000);
      assertThat(machine.clock.observedSinceMillis()).isEqualTo(since);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {2, -2, 31_536_000, -31_536_000})
  @DisplayName("one wrong clock is outvoted before any message, and for as long as it is wrong")
  void outvoted(long seconds) {
    cluster.exchange();
    a.skew = ofSeconds(seconds);
    assertThat(a.error()).isZero();

    cluster.run(SETTLING_TIME.multipliedBy(2));

    assertRight(a, b, c);
  }

  @Test
  @DisplayName("a node that starts with a wrong clock is uncertain until it has heard a majority")
  void wrongStart() {
    a.skew = YEAR;
    assertThat(a.isTrusted()).isFalse();
    assertThat(a.clock.isInitialized()).isFalse();

    a.ask(b, ZERO, ZERO);
    assertThat(a.clock.isInitialized()).isTrue();
    assertThat(a.isTrusted()).isFalse();
    assertThat(a.baselineError()).isZero();

    a.ask(c, ZERO, ZERO);
    assertRight(a);
  }

  @Test
  @DisplayName("two nodes that disagree stay on their baseline, and are uncertain")
  void noMajority() {
    cluster.exchange();
    c.isDown = true;
    a.skew = YEAR.negated();
    cluster.run(SETTLING_TIME.multipliedBy(2));

    assertThat(List.of(a, b)).noneMatch(Machine::isTrusted).allMatch(it -> it.error() == 0);
  }

  @Test
  @DisplayName("restarts one by one keep the baseline, and do not shorten the settling time")
  void rollingRestart() {
    cluster.run(ofSeconds(5));
    var since = a.clock.observedSinceMillis();
    cluster.machines.forEach(it -> it.skew = YEAR);
    for (var machine : cluster.machines) {
      cluster.run(ofSeconds(5));
      machine.restart();
    }
    cluster.run(SETTLING_TIME.minusSeconds(20));

    assertThat(cluster.machines)
        .noneMatch(Machine::isTrusted)
        .allMatch(it -> it.baselineError() == 0 && it.clock.observedSinceMillis() == since);
    cluster.run(ofSeconds(10));
    assertThat(cluster.machines).allMatch(Machine::isTrusted);
  }

  @Test
  @DisplayName("nodes that start with wrong clocks do not convince one that has seen the jump")
  void wrongMajorityRestarts() {
    cluster.run(ofSeconds(60));
    for (var machine : List.of(a, b)) {
      machine.skew = YEAR;
      machine.restart();
    }
    a.ask(b, ZERO, ZERO);
    b.ask(a, ZERO, ZERO);
    var wrong = a.clock.read();
    cluster.run(ofSeconds(8));
    assertThat(c.isTrusted()).isFalse();

    a.skew = ZERO;
    b.skew = ZERO;
    cluster.exchange();

    assertRight(a, b, c);
    assertThat(a.clock.revokedRange()).isPresent();
    var revoked = a.clock.revokedRange().orElseThrow();
    assertThat(wrong.millis()).isBetween(revoked.firstMillis(), revoked.lastMillis());
  }

  @Test
  @DisplayName("a suspended node distrusts its samples, and then takes the baseline of the others")
  void suspended() {
    cluster.run(ofSeconds(5));
    a.suspend(ofSeconds(30));
    assertThat(a.isTrusted()).isFalse();

    a.ask(b, ZERO, ZERO);

    assertRight(a);
    assertThat(a.clock.revokedRange()).isEmpty();
  }

  @Test
  @DisplayName("slow replies neither outvote a right clock, nor confirm a wrong one")
  void starved() {
    cluster.exchange();
    a.ask(b, ofSeconds(5), ZERO);
    a.ask(c, ofSeconds(5), ZERO);
    assertRight(a);

    a.skew = ofSeconds(2);
    a.ask(b, ofSeconds(4), ZERO);
    a.ask(c, ofSeconds(4), ZERO);
    assertThat(a.isTrusted()).isFalse();
  }

  @Test
  @DisplayName("under random faults, trusted readings are true, and all are trusted afterwards")
  void random() {
    LongStream.rangeClosed(1, 30).forEach(ClusterClockTest::randomFaults);
  }

  /** Any clocks jump, but never most of them for the settling time, and one node always runs. */
  public static void randomFaults(long seed) {
    Watchdog.runSeed(
        "Seed " + seed,
        () -> {
          injectFaults(seed);
          return null;
        });
  }

  private static void injectFaults(long seed) {
    var random = new Random(seed);
    var world =
        seed % 2 == 0
            ? new TestClocks(ZERO, ZERO, ZERO)
            : new TestClocks(ZERO, ZERO, ZERO, ZERO, ZERO);
    var all = world.machines;
    world.run(ofSeconds(2));
    for (var round = 0; round < 20; round++) {
      var skew = ofSeconds((random.nextBoolean() ? 2L : -2L) << random.nextInt(25));
      var wrong = all.stream().filter(it -> random.nextInt(3) == 0).toList();
      var steps = random.nextInt(300);
      for (var step = 0; step < steps; step++) {
        var one = all.get(random.nextInt(all.size()));
        var other = all.get(random.nextInt(all.size()));
        var fault = random.nextInt(100);
        if (fault < 10) {
          one.skew = (wrong.contains(one) ? skew : ZERO).plusMillis(random.nextInt(-50, 50));
        } else if (fault == 10) {
          one.restart();
          world.exchange();
        } else if (fault == 11 && wrong.isEmpty()) {
          one.suspend(ofSeconds(random.nextInt(1, 20)));
        } else if (one != other) {
          var delay = random.nextInt(10) == 0 ? 1500 : 100;
          one.ask(other, ofMillis(random.nextInt(delay)), ofMillis(random.nextInt(delay)));
        }
        var errors = all.stream().filter(Machine::isTrusted).mapToLong(Machine::error);
        assertThat(errors.map(Math::abs).max().orElse(0))
            .as("seed %d, round %d, step %d", seed, round, step)
            .isLessThan(MAX_SKEW.toMillis() / 2);
      }
      all.forEach(it -> it.skew = ZERO);
      world.run(ofSeconds(2));
      assertThat(all).as("seed %d, round %d", seed, round).allMatch(Machine::isTrusted);
    }
  }
}
