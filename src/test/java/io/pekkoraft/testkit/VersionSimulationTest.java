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
 * Tests upgrades and rollbacks of a state machine's version in a simulated group, by running {@link
 * VersionScenarios} and {@link HistoryScenarios}.
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class VersionSimulationTest {
  private static void overSeeds(LongConsumer scenario) {
    LongStream.rangeClosed(1, Seeds.count(8)).forEach(scenario);
  }

  @Test
  @DisplayName("a version comes into effect when all members have it, also the learners")
  void rollingDeployment() {
    overSeeds(VersionScenarios::rollingDeployment);
  }

  @Test
  @DisplayName("a member that is down or was rolled back holds the version back")
  void rollbackBeforeRaise() {
    overSeeds(VersionScenarios::rollbackBeforeRaise);
  }

  @Test
  @DisplayName("a peer that is rolled back too late stops applying, says why, and does not lead")
  void rollbackAfterRaise() {
    overSeeds(VersionScenarios::rollbackAfterRaise);
  }

  @Test
  @DisplayName("a peer does not load its snapshot of a newer version, and says why")
  void rollbackWithNewerSnapshot() {
    overSeeds(VersionScenarios::rollbackWithNewerSnapshot);
  }

  @Test
  @DisplayName("an outdated peer with the longest log passes it on, and lets another peer lead")
  void outdatedPeerWithLongestLog() {
    overSeeds(VersionScenarios::outdatedPeerWithLongestLog);
  }

  @Test
  @DisplayName("a peer with an outdated state machine does not become a voter")
  void outdatedNewVoter() {
    overSeeds(VersionScenarios::outdatedNewVoter);
  }

  @Test
  @DisplayName("a new group applies its first command by the version of its founders")
  void newGroup() {
    overSeeds(VersionScenarios::newGroup);
  }

  @Test
  @DisplayName("a release that adds the serializer of a notification changes no result")
  void serializerOfNotificationAdded() {
    overSeeds(HistoryScenarios::serializerOfNotificationAdded);
  }

  @Test
  @DisplayName("an acknowledged command is not skipped when its timer's serializer is removed")
  void serializerOfTimerRemoved() {
    overSeeds(HistoryScenarios::serializerOfTimerRemoved);
  }

  @Test
  @DisplayName("a follower that has the serializer of a timer's command agrees with the skip")
  void serializerOfTimerOnOneFollower() {
    overSeeds(HistoryScenarios::serializerOfTimerOnOneFollower);
  }

  @Test
  @DisplayName("a command whose timer has no serializer fails alone, also in a later replay")
  void serializerOfTimerAdded() {
    overSeeds(HistoryScenarios::serializerOfTimerAdded);
  }

  @Test
  @DisplayName("a release may drop a version directly after the next one was put into effect")
  void versionDroppedAfterRaise() {
    overSeeds(HistoryScenarios::versionDroppedAfterRaise);
  }

  @Test
  @DisplayName(
      "a peer that would replay a dropped version says so, and takes its leader's snapshot")
  void releaseSkippedByOnePeer() {
    overSeeds(HistoryScenarios::releaseSkippedByOnePeer);
  }

  @Test
  @DisplayName("if no peer implements the version of the log, clients are told which one it is")
  void releaseSkippedByAllPeers() {
    overSeeds(HistoryScenarios::releaseSkippedByAllPeers);
  }

  @Test
  @DisplayName("a leader appends no command and no timer under a version that it has dropped")
  void versionInEffectDropped() {
    overSeeds(HistoryScenarios::versionInEffectDropped);
  }

  @Test
  @DisplayName("if all peers are rolled back too late, the error of a client names the version")
  void allPeersRolledBack() {
    overSeeds(HistoryScenarios::allPeersRolledBack);
  }
}
