package io.pekkoraft.internal.cluster.placement.cluster;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.Option;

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

  @Test
  @DisplayName("the view of the members is incomplete until Pekko has published the leader")
  void viewWhileJoining() throws Exception {
    var self = Cluster.get(KIT.system()).selfMember();
    var joining =
        new Member(
            self.uniqueAddress(),
            Integer.MAX_VALUE,
            MemberStatus.joining(),
            self.roles(),
            self.appVersion());
    var events = KIT.system().classicSystem().eventStream();

    // The event is repeated, because Pekko's view subscribes to the events asynchronously.
    awaitUntil(() -> {
      events.publish(new ClusterEvent.MemberJoined(joining));
      return !cluster.members().isEmpty();
    });
    assertThat(cluster.hasCompleteView()).isFalse();

    events.publish(new ClusterEvent.LeaderChanged(Option.apply(self.address())));
    awaitUntil(cluster::hasCompleteView);
  }
}
