package io.pekkoraft.internal.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import java.lang.ref.WeakReference;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LeaderRouterTest {
  @Test
  @DisplayName("a router without requests in flight can be garbage-collected")
  void idleRouterIsGarbageCollected() {
    var kit = ActorTestKit.create();
    try {
      var system = kit.system();
      var peers = new GroupPeers(system, "group", PeerId.setOf("p1"));
      var router = new WeakReference<>(new LeaderRouter(peers, PeerSettings.create(system)));
      kit.createTestProbe()
          .awaitAssert(() -> {
            System.gc();
            assertThat(router.get()).isNull();
            return null;
          });
    } finally {
      kit.shutdownTestKit();
    }
  }
}
