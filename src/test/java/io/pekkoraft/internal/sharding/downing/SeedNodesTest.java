package io.pekkoraft.internal.sharding.downing;

import static com.typesafe.config.ConfigFactory.load;
import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SeedNodesTest {
  private static final String N1 = "pekko://shop@10.0.0.1:7400";
  private static final String N2 = "pekko://shop@10.0.0.2:7400";
  private static final Address SELF = new Address("pekko", "shop", "10.0.0.1", 7400);

  @Test
  @DisplayName(
      "a node that is its own only seed node is refused, because it would not find the others")
  void refusesOnlyItself() {
    for (var seeds : List.of(List.of(N1), List.of(N1, N1))) {
      assertThatThrownBy(() -> SeedNodes.requireOtherSeedNode(seeds, SELF, 3))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("pekko.cluster.seed-nodes")
          .hasMessageContaining(N1);
    }
  }

  @Test
  @DisplayName(
      "the seed nodes are accepted if they include another node, if there are none, or if groups"
          + " have only one replica")
  void acceptsOtherSeedNodes() {
    assertThatCode(
            () -> {
              SeedNodes.requireOtherSeedNode(List.of(N1, N2), SELF, 3);
              SeedNodes.requireOtherSeedNode(List.of(N2), SELF, 3);
              SeedNodes.requireOtherSeedNode(List.of(N1), SELF, 1);
              SeedNodes.requireOtherSeedNode(List.of(), SELF, 3);
            })
        .doesNotThrowAnyException();
  }

  @Test
  @DisplayName(
      "a node that starts before the first seed node joins without waiting for seed-node-timeout")
  void retriesJoining() throws Exception {
    var ports = List.of(FreePorts.next(), FreePorts.next());
    var second = start(ports.get(1), ports);
    var started = new ArrayList<>(List.of(second));
    var isMember = new CompletableFuture<Void>();
    try {
      SeedNodes.retryJoining(second);
      Cluster.get(Adapter.toClassic(second)).registerOnMemberUp(() -> isMember.complete(null));
      started.add(start(ports.get(0), ports));
      isMember.get(30, TimeUnit.SECONDS);
    } finally {
      started.forEach(ActorSystem::terminate);
      for (var system : started) {
        await(system.getWhenTerminated());
      }
    }
  }

  private static ActorSystem<Void> start(int port, List<Integer> seeds) {
    var settings =
        """
        pekko {
          actor.provider = cluster
          cluster {
            downing-provider-class = ""
            jmx.multi-mbeans-in-same-jvm = on
            seed-nodes = ["pekko://shop@127.0.0.1:%d", "pekko://shop@127.0.0.1:%d"]
            seed-node-timeout = 60s
          }
          remote.artery { transport = tcp, canonical { hostname = "127.0.0.1", port = %d } }
        }
        """
            .formatted(seeds.get(0), seeds.get(1), port);
    return ActorSystem.create(
        Behaviors.empty(), "shop", ConfigFactory.parseString(settings).withFallback(load()));
  }
}
