package io.pekkoraft.internal.cluster.placement.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ClusterAdapterTest {
  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseString(
              """
              pekko.actor.provider = cluster
              pekko.cluster.downing-provider-class = io.pekkoraft.internal.cluster.downing.QuorumDowningProvider
              pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
              pekko.discovery.method = config
              pekko.management.cluster.bootstrap.new-cluster-enabled = off
              """));

  private final PekkoCluster cluster = PekkoCluster.of(KIT.system(), "");

  @Test
  @DisplayName("the library founds no cluster where Cluster Bootstrap forbids it")
  void forbidden() {
    assertThat(cluster.mayFound()).isFalse();
  }
}
