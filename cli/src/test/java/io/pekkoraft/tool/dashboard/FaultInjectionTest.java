package io.pekkoraft.tool.dashboard;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class FaultInjectionTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));

  @Test
  @DisplayName("an isolated leader is replaced, and becomes a follower when it is healed")
  void isolatedLeaderIsReplaced() throws Exception {
    var group =
        RaftGroup.spawn(
            kit.system(), "partitioned", PeerId.setOf("p1", "p2", "p3"), SumMachine::new);
    await(group.propose(new Add(1)));
    var oldLeader = leaderOf(group).orElseThrow();
    var probe = kit.createTestProbe();
    var faultInjection = FaultInjection.get(kit.system());

    faultInjection.isolate("partitioned", oldLeader);
    assertThat(faultInjection.isolated("partitioned")).containsExactly(oldLeader);
    assertThat(faultInjection.isolated("other")).isEmpty();
    probe.awaitAssert(
        TIMEOUT,
        () -> assertThat(leaderOf(group)).isPresent().isNotEqualTo(Optional.of(oldLeader)));

    faultInjection.heal("partitioned", oldLeader);
    assertThat(faultInjection.isolated("partitioned")).isEmpty();
    probe.awaitAssert(
        TIMEOUT,
        () -> {
          var status = await(group.admin().status(oldLeader)).orElseThrow();
          return assertThat(status.leader()).isPresent().isNotEqualTo(Optional.of(oldLeader));
        });
  }

  private static Optional<PeerId> leaderOf(RaftGroup group) throws Exception {
    return await(group.admin().leader()).map(RaftStatus::id);
  }
}
