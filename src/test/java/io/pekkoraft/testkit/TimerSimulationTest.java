package io.pekkoraft.testkit;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the timers of a state machine in a simulated group, by running {@link TimerScenarios} and
 * {@link TimerChaos} with several seeds.
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class TimerSimulationTest {
  private static void overSeeds(LongConsumer scenario) {
    LongStream.rangeClosed(1, Seeds.count(8)).forEach(scenario);
  }

  @Test
  @DisplayName("an idle group fires a timer, and stamps rarely until then")
  void idleGroup() {
    overSeeds(TimerScenarios::idleGroup);
  }

  @Test
  @DisplayName("a jump of the wall clocks changes the timestamps, and moves no timer")
  void jumpingWallClocks() {
    overSeeds(TimerScenarios::jumpingWallClocks);
  }

  @Test
  @DisplayName("50 elections delay a timer of 10 s by less than half a second")
  void frequentElections() {
    overSeeds(TimerScenarios::frequentElections);
  }

  @Test
  @DisplayName("a timer fires although all peers restart after each election")
  void frequentRestarts() {
    overSeeds(TimerScenarios::frequentRestarts);
  }

  @Test
  @DisplayName(
      "after a restart from snapshots, a timer is late by the downtime and a tenth of its delay")
  void restartFromSnapshots() {
    overSeeds(TimerScenarios::restartFromSnapshots);
  }

  @Test
  @DisplayName(
      "a timer is not early if the next leader has counted time that its predecessor had lost")
  void successorWithLaterClock() {
    overSeeds(TimerScenarios::successorWithLaterClock);
  }

  @Test
  @DisplayName("an entry under way does not fire a timer that was restarted")
  void restartUnderWay() {
    overSeeds(TimerScenarios::restartUnderWay);
  }

  @Test
  @DisplayName("a command that its session retries starts its timer once")
  void retriedStart() {
    overSeeds(TimerScenarios::retriedStart);
  }

  @Test
  @DisplayName("clients are served while many timers are due")
  void manyAtOnce() {
    overSeeds(TimerScenarios::manyAtOnce);
  }

  @Test
  @DisplayName("a simulation ends although a timer restarts itself for ever")
  void periodicTimer() {
    overSeeds(TimerScenarios::periodicTimer);
  }

  @Test
  @DisplayName(
      "under random faults and deployments, each timer that is not cancelled fires once, and never"
          + " early")
  void randomFaults() {
    LongStream.rangeClosed(1, Seeds.count(40)).forEach(TimerChaos::run);
  }

  @Test
  @DisplayName(
      "an operator can skip a timer's command that no peer can apply, which ends the timer")
  void skippedCommand() {
    overSeeds(TimerScenarios::skippedCommand);
  }

  @Test
  @DisplayName("a timer with an instant follows the leader's wall clock through jumps")
  void instantFollowsWallClock() {
    overSeeds(TimerScenarios::instantFollowsWallClock);
  }

  @Test
  @DisplayName("a timer with an instant follows the wall clock of a new leader")
  void instantAfterElection() {
    overSeeds(TimerScenarios::instantAfterElection);
  }

  @Test
  @DisplayName("downtime does not delay a timer with an instant")
  void instantAfterDowntime() {
    overSeeds(TimerScenarios::instantAfterDowntime);
  }

  @Test
  @DisplayName("a timer whose command fails is a problem with its name, also after an election")
  void failingCommand() {
    overSeeds(TimerScenarios::failingCommand);
  }

  @Test
  @DisplayName("a schedule whose delay is negative after an outage catches up and continues")
  void scheduleAfterOutage() {
    overSeeds(TimerScenarios::scheduleAfterOutage);
  }
}
