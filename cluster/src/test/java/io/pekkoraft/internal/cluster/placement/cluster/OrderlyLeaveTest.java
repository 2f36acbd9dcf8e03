package io.pekkoraft.internal.cluster.placement.cluster;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class OrderlyLeaveTest {
  private final ActorTestKit first = node();
  private final ActorTestKit second = node();

  private static ActorTestKit node() {
    return ActorTestKit.create(
        "leave",
        ConfigFactory.parseString(
            """
            pekko.actor.provider = cluster
            pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
            pekko.cluster.jmx.enabled = off
            pekko.coordinated-shutdown.phases.before-cluster-shutdown.timeout = 60s
            """));
  }

  @AfterEach
  void stop() {
    second.shutdownTestKit();
    first.shutdownTestKit();
  }

  @Test
  @DisplayName("a member is up before it leaves")
  void upBeforeLeaving() throws Exception {
    var cluster = Cluster.get(second.system());
    var shutdown = CoordinatedShutdown.get(second.system());
    var wasUp = new CompletableFuture<Boolean>();
    OrderlyLeave.register(second.system());
    shutdown.addTask(
        CoordinatedShutdown.PhaseClusterExitingDone(),
        "observe",
        () -> {
          wasUp.complete(cluster.selfMember().upNumber() != Integer.MAX_VALUE);
          return CompletableFuture.completedFuture(Done.done());
        });
    Cluster.get(first.system()).join(first.system().address());
    awaitUntil(() -> Cluster.get(first.system()).selfMember().status().equals(MemberStatus.up()));
    cluster.join(first.system().address());
    awaitUntil(() -> cluster.state().members().size() == 2);

    shutdown.runAll(CoordinatedShutdown.unknownReason());

    assertThat(await(wasUp)).isTrue();
  }
}
