package io.pekkoraft.admin.health;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.javadsl.RaftGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class HealthTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));

  private final Health health = Health.get(kit.system());

  private void awaitAssert(Assertion assertion) {
    kit.createTestProbe()
        .awaitAssert(
            Duration.ofSeconds(30),
            () -> {
              assertion.check();
              return null;
            });
  }

  private interface Assertion {
    void check() throws Exception;
  }

  @Test
  @DisplayName("a node is not ready while a peer fails repeatedly, even if its group works")
  void failingPeer() throws Exception {
    var isBroken = new AtomicBoolean();
    var group =
        RaftGroup.spawn(
            kit.system(),
            "kv",
            PeerId.setOf("p1", "p2", "p3"),
            () -> {
              if (isBroken.get()) {
                throw new IllegalStateException("the new version can't read the old state");
              }
              return new SumMachine();
            });
    awaitAssert(() -> assertThat(await(health.ready()).problems()).isEmpty());

    isBroken.set(true);
    await(group.admin().stopPeer(PeerId.of("p1")));
    // A peer that was stopped on purpose does not affect readiness.
    awaitAssert(() -> assertThat(await(health.ready()).problems()).isEmpty());

    group.admin().startPeer(PeerId.of("p1"));
    awaitAssert(() ->
        assertThat(await(health.ready()).problems())
            .singleElement()
            .asString()
            .startsWith("kv/p1 has failed: ")
            .contains("the new version can't read the old state"));
    assertThat(await(health.started()).isHealthy()).isFalse();
    assertThat(await(health.alive()).isHealthy()).isTrue();

    isBroken.set(false);
    awaitAssert(() -> assertThat(await(health.ready()).problems()).isEmpty());
  }

  @Test
  @DisplayName(
      "a node without peers is ready only if the application has added a condition that is met")
  void condition() throws Exception {
    assertThat(await(health.ready()).problems())
        .containsExactly(Problem.notStarted("No peer is running on this node."));
    var isWarm = new AtomicBoolean();
    health.require(
        "cache",
        () -> isWarm.get() ? List.of() : List.of(Problem.notStarted("The cache is cold.")));
    assertThat(await(health.ready()).problems()).singleElement().hasToString("The cache is cold.");
    isWarm.set(true);
    assertThat(await(health.ready()).isHealthy()).isTrue();
  }

  @Test
  @DisplayName("an idle node is not ready while its data directory is gone")
  void directoryGone(@TempDir Path temporary) throws Exception {
    var data = temporary.resolve("data");
    var node =
        ActorTestKit.create(
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", data.toString()))
                .withFallback(ConfigFactory.load("long-timeouts.conf")));
    try {
      RaftGroup.spawn(node.system(), "kv", PeerId.setOf("p1"), SumMachine::new);
      var checks = Health.get(node.system());
      awaitAssert(() -> assertThat(await(checks.ready()).problems()).isEmpty());

      var away = Files.move(data, temporary.resolve("away"));
      awaitAssert(() ->
          assertThat(await(checks.ready()).problems())
              .anyMatch(problem -> problem.description().contains(data + "] are gone")));

      Files.move(away, data);
      awaitAssert(() -> assertThat(await(checks.ready()).problems()).isEmpty());
    } finally {
      node.shutdownTestKit();
    }
  }
}
