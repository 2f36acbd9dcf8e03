package io.pekkoraft.guide;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.javadsl.Raft;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.RepeatedTest;

/** Drives one peer of the counter with probes. */
class CounterProbeTest {
  @RepeatedTest(2)
  @DisplayName(
      "the only peer of a group becomes leader and answers a command, the same in each run")
  void answersCommand() {
    var kit = ActorTestKit.create(ConfigFactory.parseString("pekko-raft.temporary-data-dir = on"));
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
      replies.expectMessage(Duration.ofSeconds(30), StatusReply.success(42L));
    } finally {
      kit.shutdownTestKit();
    }
  }
}
