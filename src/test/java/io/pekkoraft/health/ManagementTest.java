package io.pekkoraft.health;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.demo.KeyValue;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.management.HealthCheckSettings;
import org.apache.pekko.management.javadsl.HealthChecks;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The health checks that reference.conf adds to Pekko Management. */
class ManagementTest {
  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));

  @AfterEach
  void shutdown() {
    kit.shutdownTestKit();
  }

  /** Runs the check at the moment at which Cluster Bootstrap starts Pekko Management. */
  public static final class EarlyProbe extends AbstractExtensionId<Extension> {
    static final CompletableFuture<Boolean> READY = new CompletableFuture<>();

    @Override
    public Extension createExtension(ExtendedActorSystem system) {
      READY.complete(new ReadinessCheck(system).get().toCompletableFuture().join());
      return new Extension() {};
    }
  }

  @Test
  @DisplayName("a node with the replicated journal is not ready before the journal starts")
  void beforeJournal(@TempDir Path data) throws Exception {
    var config =
        ConfigFactory.parseString(
            """
            include "pekko-raft-persistence"
            pekko.extensions = ["%s"]
            pekko-raft { data-dir = "%s", event-store.groups = 1 }
            """
                .formatted(EarlyProbe.class.getName(), data));
    ActorTestKit.create(config.withFallback(ConfigFactory.defaultReferenceUnresolved()).resolve())
        .shutdownTestKit();
    assertThat(await(EarlyProbe.READY)).isFalse();
  }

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

    var group = RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), KeyValue::new);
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
