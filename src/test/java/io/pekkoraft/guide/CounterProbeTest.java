package io.pekkoraft.guide;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.javadsl.Raft;
import io.pekkoraft.protocol.ClientMessage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test with a probe that docs/guide/testing.md quotes. */
class CounterProbeTest {
  @Test
  @DisplayName("the only peer of a group becomes leader and answers a command")
  void answersCommand(@TempDir Path data) {
    var config = ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", data.toString()));
    var kit = ActorTestKit.create(config.withFallback(ConfigFactory.load()));
    try {
      var behavior = Raft.create("counter", PeerId.of("p1"), PeerId.setOf("p1"), Counter::new);
      var peer = kit.spawn(behavior, DispatcherSelector.fromConfig("pekko-raft.dispatcher"));

      TestProbe<RaftStatus> status = kit.createTestProbe();
      status.awaitAssert(
          Duration.ofSeconds(30),
          () -> {
            peer.tell(new ClientMessage.GetStatus(status.ref()));
            return assertThat(status.receiveMessage().isLeader()).isTrue();
          });

      TestProbe<StatusReply<Long>> replies = kit.createTestProbe();
      peer.tell(new ClientMessage.Propose<>(new Counter.Add(42), replies.ref()));
      replies.expectMessage(StatusReply.success(42L));
    } finally {
      kit.shutdownTestKit();
    }
  }
}
