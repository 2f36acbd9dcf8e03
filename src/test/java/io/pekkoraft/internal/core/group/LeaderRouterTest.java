package io.pekkoraft.internal.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.raft.protocol.RequestBatch;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.RaftMessage;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.pattern.StatusReply;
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

  @Test
  @DisplayName("a late read for any peer is resent to the next peer, and the late reply counts")
  void lateReplyOfOwnPeer() throws Exception {
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString("pekko-raft.client.timeout = 1m")
                .withFallback(ConfigFactory.load()));
    try {
      var system = kit.system();
      var first = kit.<RaftMessage>createTestProbe();
      var second = kit.<RaftMessage>createTestProbe();
      // Reads rotate among the local peers, beginning with the second.
      PeerRegistry.get(system).networkOf("group", PeerId.of("p2")).register(first.getRef());
      PeerRegistry.get(system).networkOf("group", PeerId.of("p1")).register(second.getRef());
      var peers = new GroupPeers(system, "group", PeerId.setOf("p1", "p2"));
      var result =
          new LeaderRouter(peers, PeerSettings.create(system))
              .<Long>read(
                  ReadConsistency.follower(),
                  (level, replyTo) -> new Read<>(new Get(), level, replyTo),
                  false);

      var late = receiveRead(first);
      receiveRead(second);
      late.replyTo().tell(StatusReply.success(7L));

      assertThat(result.toCompletableFuture().get(30, TimeUnit.SECONDS)).isEqualTo(7);
    } finally {
      kit.shutdownTestKit();
    }
  }

  @SuppressWarnings("unchecked")
  private static Read<Long> receiveRead(TestProbe<RaftMessage> peer) {
    var batch = peer.expectMessageClass(RequestBatch.class, Duration.ofSeconds(30));
    return (Read<Long>) batch.requests().take().getFirst();
  }

  @Test
  @DisplayName("a local peer that has rejected a read is left out for a while")
  void avoidsOwnPeer() {
    var own = new OwnPeers(() -> List.of(PeerId.of("p1")));
    assertThat(own.next(0)).isEqualTo(PeerId.of("p1"));

    own.avoid(10);

    assertThat(own.next(9 + OwnPeers.VALIDITY.toNanos())).isNull();
    assertThat(own.next(10 + OwnPeers.VALIDITY.toNanos())).isEqualTo(PeerId.of("p1"));
  }
}
