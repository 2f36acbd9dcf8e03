package io.pekkoraft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.singleton.ClusterSingletonManager;
import org.apache.pekko.cluster.singleton.ClusterSingletonManagerSettings;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryFailed;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class LocalJournalCheckTest {
  private static final String AS_DEFAULT =
      "pekko.persistence.journal.plugin = pekko-raft.local-journal\n";

  private static final String CLUSTER =
      """
      pekko.actor.provider = cluster
      pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      pekko.cluster.jmx.enabled = off
      """;

  private static final Duration WAIT = Duration.ofSeconds(30);

  @TempDir Path data;

  /** Stores one event for each command, and replies with the number of its events. */
  private static final class Tally
      extends EventSourcedBehavior<ActorRef<Integer>, String, Integer> {
    private final String journal;
    private final ActorRef<Throwable> failures;

    Tally(String journal, ActorRef<Throwable> failures) {
      super(PersistenceId.ofUniqueId("tally"));
      this.journal = journal;
      this.failures = failures;
    }

    @Override
    public String journalPluginId() {
      return journal;
    }

    @Override
    public SignalHandler<Integer> signalHandler() {
      return newSignalHandlerBuilder()
          .onSignal(RecoveryFailed.class, (_, failed) -> failures.tell(failed.failure()))
          .build();
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<ActorRef<Integer>, String, Integer> commandHandler() {
      return (count, replyTo) -> Effect().persist("counted").thenRun(replyTo::tell);
    }

    @Override
    public EventHandler<Integer, String> eventHandler() {
      return (count, event) -> count + 1;
    }
  }

  private int startAndCount(String settings) {
    var config = "pekko-raft.data-dir = \"%s\"\n%s".formatted(data, settings);
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString(config).withFallback(ConfigFactory.load()).resolve());
    try {
      var replies = kit.createTestProbe(Integer.class);
      kit.spawn(new Tally("", kit.system().ignoreRef())).tell(replies.ref());
      return replies.receiveMessage(Duration.ofSeconds(60));
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("a cluster node refuses the local journal as its default, and the advice keeps it")
  void defaultJournalOfCluster() {
    assertThat(startAndCount(AS_DEFAULT)).as("without a cluster").isOne();

    var advice =
        """
        node-journal = ${pekko-raft.local-journal}
        pekko.persistence.journal.plugin = node-journal\
        """;
    assertThatThrownBy(() -> startAndCount(CLUSTER + AS_DEFAULT))
        .hasStackTraceContaining("is not replicated")
        .hasStackTraceContaining(advice);

    assertThat(startAndCount(CLUSTER + advice)).isEqualTo(2);
  }

  @Test
  @DisplayName("an entity or a singleton that names the local journal does not start")
  void namedByMovingActor() {
    var config =
        """
        pekko-raft.data-dir = "%s"
        node-journal = ${pekko-raft.local-journal}
        pekko.cluster.sharding.guardian-name = entities
        %s\
        """
            .formatted(data, CLUSTER);
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString(config).withFallback(ConfigFactory.load()).resolve());
    try {
      var cluster = Cluster.get(kit.system());
      cluster.manager().tell(Join.create(cluster.selfMember().address()));
      var failures = kit.createTestProbe(Throwable.class);
      var replies = kit.createTestProbe(Integer.class);
      var singletons = ClusterSingleton.get(kit.system());
      var local = "pekko-raft.local-journal";

      singletons.init(SingletonActor.of(new Tally(local, failures.ref()), "refused"));
      assertThat(failures.receiveMessage(WAIT)).hasMessageContaining("node-journal = ");

      var ofClassic = kit.createTestProbe(Throwable.class);
      var classic = kit.system().classicSystem();
      var manager =
          ClusterSingletonManager.props(
              Adapter.props(() -> new Tally(local, ofClassic.ref())),
              PoisonPill.getInstance(),
              ClusterSingletonManagerSettings.create(classic));
      ((ExtendedActorSystem) classic).systemActorOf(manager, "classic");
      assertThat(ofClassic.receiveMessage(WAIT)).hasMessageContaining("/classic/singleton");

      var ofEntity = kit.createTestProbe(Throwable.class);
      var key = EntityTypeKey.create(Object.class, "tally");
      var sharding = ClusterSharding.get(kit.system());
      sharding.init(Entity.of(key, _ -> new Tally(local, ofEntity.ref()).unsafeCast()));
      sharding.entityRefFor(key, "1").tell(replies.ref());
      assertThat(ofEntity.receiveMessage(WAIT)).hasMessageContaining("/system/entities/");

      kit.spawn(new Tally(local, failures.ref())).tell(replies.ref());
      replies.expectMessage(WAIT, 1);
      singletons
          .init(SingletonActor.of(new Tally("node-journal", failures.ref()), "advised"))
          .tell(replies.ref());
      replies.expectMessage(WAIT, 2);
    } finally {
      kit.shutdownTestKit();
    }
  }
}
