package io.pekkoraft.internal.sharding.downing;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.cluster.JoinConfigCompatCheckCluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.Valid$;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.remote.UniqueAddress;
import org.apache.pekko.remote.artery.ThisActorSystemQuarantinedEvent;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class DownUnreachableOnJoinTest {
  private static Config configWith(String settings) {
    return ConfigFactory.parseString(settings)
        .withFallback(ConfigFactory.parseResources("pekko-raft-cluster.conf"))
        .withFallback(ConfigFactory.defaultReference())
        .resolve();
  }

  @Test
  @DisplayName(
      "a node that includes pekko-raft-cluster.conf can join a cluster with or without a downing"
          + " provider")
  void joinsWithAnyProvider() {
    var resolver = "org.apache.pekko.cluster.sbr.SplitBrainResolverProvider";
    for (var provider : List.of("", resolver)) {
      var downingProvider = "pekko.cluster.downing-provider-class = \"" + provider + "\"\n";
      var cluster =
          ConfigFactory.parseString(downingProvider).withFallback(ConfigFactory.defaultReference());
      var node =
          ConfigFactory.parseString(downingProvider + "include \"pekko-raft-cluster\"")
              .withFallback(ConfigFactory.defaultReference())
              .resolve();
      assertThat(new JoinConfigCompatCheckCluster().check(node, cluster.resolve()))
          .as("with downing provider \"%s\"", provider)
          .isEqualTo(Valid$.MODULE$);
    }
  }

  @Test
  @DisplayName("down-unreachable-after is 5 s by default")
  void defaultTimeout() {
    assertThat(DownUnreachableOnJoin.downingTimeout(configWith("").getConfig("pekko-raft")))
        .isEqualTo(Duration.ofSeconds(5));
  }

  @Test
  @DisplayName("down-unreachable-after must be a positive duration")
  void timeoutMustBePositive() {
    var zeroTimeout =
        configWith("pekko-raft.sharding.down-unreachable-after = 0s").getConfig("pekko-raft");
    assertThatThrownBy(() -> DownUnreachableOnJoin.downingTimeout(zeroTimeout))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("pekko-raft.sharding.down-unreachable-after = 0s");
  }

  @Test
  @DisplayName("downing does not start if the application has its own downing provider")
  void yieldsToOwnProvider() {
    for (var provider : List.of("", DownUnreachableOnJoin.class.getName())) {
      assertThatThrownBy(() -> startWithInvalidTimeout(provider), "provider \"%s\"", provider)
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThatCode(() -> startWithInvalidTimeout("example.OwnProvider")).doesNotThrowAnyException();
  }

  /** Throws an exception if downing starts, because the downing timeout is invalid. */
  private static void startWithInvalidTimeout(String downingProvider) {
    var settings =
        "pekko { actor.provider = local, cluster.downing-provider-class = \"%s\" }\n"
            + "pekko-raft.sharding.down-unreachable-after = 0s";
    var testKit = ActorTestKit.create("node", configWith(settings.formatted(downingProvider)));
    try {
      DownUnreachableOnJoin.startUnlessConfigured(testKit.system(), () -> false);
    } finally {
      testKit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName(
      "a quarantined node downs itself, even while the application blocks Pekko's default"
          + " dispatcher")
  void quarantinedNodeDownsItself() throws Exception {
    var settings =
        """
        pekko {
          actor {
            provider = cluster
            default-dispatcher {
              executor = thread-pool-executor
              thread-pool-executor.fixed-pool-size = 1
            }
          }
          cluster.downing-provider-class = ""
          remote.artery { transport = tcp, canonical { hostname = "127.0.0.1", port = 0 } }
        }
        """;
    var testKit = ActorTestKit.create("node", configWith(settings));
    var isUnblocked = new CompletableFuture<Void>();
    try {
      var cluster = Cluster.get(testKit.system());
      var self = cluster.selfMember();
      cluster.manager().tell(Join.create(self.address()));
      awaitUntil(() -> cluster.selfMember().status() == MemberStatus.up());
      DownUnreachableOnJoin.startUnlessConfigured(testKit.system(), () -> false);
      testKit
          .system()
          .dispatchers()
          .lookup(DispatcherSelector.defaultDispatcher())
          .execute(isUnblocked::join);

      var node = new UniqueAddress(self.address(), self.uniqueAddress().longUid());
      var quarantined = new ThisActorSystemQuarantinedEvent(node, node);
      awaitUntil(
          () -> {
            testKit.system().eventStream().tell(new EventStream.Publish<>(quarantined));
            return cluster.selfMember().status() != MemberStatus.up();
          });
    } finally {
      isUnblocked.complete(null);
      testKit.shutdownTestKit();
    }
  }
}
