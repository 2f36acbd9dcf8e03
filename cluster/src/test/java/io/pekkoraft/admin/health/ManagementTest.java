package io.pekkoraft.admin.health;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.management.HealthCheckSettings;
import org.apache.pekko.management.javadsl.HealthChecks;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests the health checks that the library's reference.conf adds to Pekko Management. */
@FullTier
class ManagementTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));

  @Test
  @DisplayName(
      "a node is ready before it starts a group and while the group has a leader, but not after"
          + " the group has stopped")
  void checks() throws Exception {
    var system = (ExtendedActorSystem) kit.system().classicSystem();
    var checks =
        new HealthChecks(
            system,
            HealthCheckSettings.create(
                system.settings().config().getConfig("pekko.management.health-checks")));
    assertThat(await(checks.alive())).isTrue();
    assertThat(await(checks.ready())).isTrue();
    assertThat(await(checks.startup())).isTrue();

    var group =
        RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), SumMachine::new);
    await(group.admin().members());
    kit.createTestProbe()
        .awaitAssert(
            Duration.ofSeconds(20),
            () -> {
              assertThat(await(checks.ready())).isTrue();
              assertThat(await(checks.startup())).isTrue();
              return null;
            });

    await(group.stop());
    assertThat(await(checks.ready())).isFalse();
    assertThat(await(checks.alive())).isTrue();
  }
}
