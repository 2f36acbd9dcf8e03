package io.pekkoraft.lock;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Command;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.lock.LockProtocol.Expire;
import io.pekkoraft.lock.LockProtocol.Release;
import io.pekkoraft.lock.LockProtocol.Reopen;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.pekko.Done;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class UntrustedClientTest {
  @Test
  @DisplayName("the secrets of claims are predictable only in a simulation")
  void secrets() {
    assertThat(ClaimIds.randomFor(ConfigFactory.load())).isInstanceOf(SecureRandom.class);
    assertThat(ClaimIds.randomFor(ConfigFactory.load("simulation.conf")))
        .isInstanceOf(ThreadLocalRandom.class);
  }

  @Test
  @DisplayName("a client can neither expire a claim nor end the waiting period after a restore")
  void timerCommands() throws Exception {
    try (var nodes = new ConnectedNodes("pekko-raft.client.timeout = 60s", "n1")) {
      var system = nodes.system("n1");
      var settings = RaftSettings.create(system);
      var group =
          RaftGroup.spawn(
              system, "locks", PeerId.of("n1"), nodes.addresses(), Locks::stateMachine, settings);
      var session = RaftClient.start(group);

      for (var command : List.<Command<Done>>of(new Expire("job", "claim"), new Reopen(0))) {
        for (var reply : List.of(group.propose(command), session.propose(command))) {
          assertThatThrownBy(() -> await(reply))
              .cause()
              .hasFieldOrPropertyWithValue("reason", CommandRefused.Reason.TIMER_COMMAND);
        }
      }
      assertThat(await(session.propose(new Release("job", "claim")))).isEqualTo(Done.done());
    }
  }
}
