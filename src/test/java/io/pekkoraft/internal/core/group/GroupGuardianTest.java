package io.pekkoraft.internal.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class GroupGuardianTest {
  private static final PeerId P1 = PeerId.of("p1");

  @Test
  @DisplayName("a peer does not run after StopPeer, StartPeer and StopPeer in quick succession")
  void lastStopWins() {
    var kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));
    try {
      var peers = PeerId.setOf("p1");
      var guardian =
          kit.spawn(
              GroupGuardian.create(
                  "sum",
                  peers,
                  Configuration.of(peers),
                  SumMachine::new,
                  PeerSettings.create(kit.system())));
      var earlierReplies = kit.<Done>createTestProbe();
      var lastStop = kit.<Done>createTestProbe();

      guardian.tell(new GroupGuardian.StopPeer(P1, earlierReplies.ref()));
      guardian.tell(new GroupGuardian.StartPeer(P1, earlierReplies.ref()));
      guardian.tell(new GroupGuardian.StopPeer(P1, lastStop.ref()));

      lastStop.expectMessage(Done.done());
      assertThat(ExpectedPeers.get(kit.system()).all()).isEmpty();
      assertThat(PeerRegistry.get(kit.system()).running()).isEmpty();
    } finally {
      kit.shutdownTestKit();
    }
  }
}
