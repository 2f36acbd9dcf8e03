package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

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
 * Tests subscriptions to a state machine's notifications in the simulator, under scripted faults
 * ({@link NotificationScenarios}) and under random faults ({@link NotificationChaos}).
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class NotificationSimulationTest {
  private static void overSeeds(LongConsumer scenario) {
    LongStream.rangeClosed(1, Seeds.count(4)).forEach(scenario);
  }

  @Test
  @DisplayName("a late reply repeats no value")
  void lateReply() {
    overSeeds(NotificationScenarios::lateReply);
  }

  @Test
  @DisplayName(
      "a subscriber follows the leader, so it gets a value as soon as the proposer gets its reply")
  void followsTheLeader() {
    overSeeds(NotificationScenarios::followsTheLeader);
  }

  @Test
  @DisplayName("a subscriber leaves a leader that is cut off")
  void leaderIsCutOff() {
    overSeeds(NotificationScenarios::leaderIsCutOff);
  }

  @Test
  @DisplayName("a subscriber that can't reach the leader stays with a follower")
  void leaderIsUnreachable() {
    overSeeds(NotificationScenarios::leaderIsUnreachable);
  }

  @Test
  @DisplayName("subscribers resume after a restart from snapshots, also behind those snapshots")
  void restartFromSnapshots() {
    overSeeds(NotificationScenarios::restartFromSnapshots);
  }

  @Test
  @DisplayName("a replay after a restart repeats no value, and makes old values available again")
  void replay() {
    overSeeds(NotificationScenarios::replay);
  }

  @Test
  @DisplayName("a peer that installs a snapshot does not let its subscriber skip values")
  void snapshotUnderSubscriber() {
    overSeeds(NotificationScenarios::snapshotUnderSubscriber);
  }

  @Test
  @DisplayName("one peer's gap is no error while another peer has the values")
  void onePeerHasTheValues() {
    overSeeds(NotificationScenarios::onePeerHasTheValues);
  }

  @Test
  @DisplayName("a subscriber that is too slow gets an error, and the others go on")
  void tooSlow() {
    overSeeds(NotificationScenarios::tooSlow);
  }

  @Test
  @DisplayName("subscribers of an idle group do not fail, and get its next values at once")
  void idleGroup() {
    overSeeds(NotificationScenarios::idleGroup);
  }

  @Test
  @DisplayName("a subscription outlives all peers with which it began")
  void replacedPeers() {
    overSeeds(NotificationScenarios::replacedPeers);
  }

  @Test
  @DisplayName("a subscription fails when the group has had no quorum for its timeout")
  void noQuorum() {
    overSeeds(NotificationScenarios::noQuorum);
  }

  @Test
  @DisplayName("a subscription fails when the group has another id")
  void otherGroup() {
    overSeeds(NotificationScenarios::otherGroup);
  }

  @Test
  @DisplayName("an index is refused if the group lacks it, and not if one peer does")
  void indexBeyondPeer() {
    overSeeds(NotificationScenarios::indexBeyondPeer);
  }

  @Test
  @DisplayName("a peer refuses a subscriber beyond its limit, and serves the others")
  void tooManySubscribers() {
    overSeeds(NotificationScenarios::tooManySubscribers);
  }

  @Test
  @DisplayName(
      "under random faults, each subscriber gets each value once and in order, or an error that is"
          + " due")
  void randomFaults() {
    var results =
        LongStream.rangeClosed(1, Seeds.count(24)).mapToObj(NotificationChaos::run).toList();
    var values = results.stream().mapToInt(NotificationChaos.Result::values).sum();
    var gaps = results.stream().mapToInt(NotificationChaos.Result::gaps).sum();
    System.out.printf("notifications: %d runs, %d values, %d gaps%n", results.size(), values, gaps);
    assertThat(values).isPositive();
  }
}
