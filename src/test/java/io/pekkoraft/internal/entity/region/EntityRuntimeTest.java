package io.pekkoraft.internal.entity.region;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.group.Explanations;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.placement.LocalPlacement;
import io.pekkoraft.internal.placement.driver.PlacementGroup;
import io.pekkoraft.internal.placement.driver.PlacementStateMachine;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.persistence.Persistence;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the start of the event groups in one actor system. */
class EntityRuntimeTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir private Path directory;

  @AutoClose("shutdownTestKit")
  private ActorTestKit kit;

  private RaftSharding start(String settings) {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.toString()))
                .withFallback(ConfigFactory.parseString(settings))
                .withFallback(ConfigFactory.defaultReferenceUnresolved())
                .resolve());
    return RaftSharding.get(kit.system());
  }

  private static Entity<Account.Command> accounts(String type) {
    return Entity.of(EntityTypeKey.create(Account.Command.class, type), context -> new Account());
  }

  @Test
  @DisplayName("ten types share one group, keep their entities apart, and are quiescent at rest")
  void typesShareQuiescentGroups() throws Exception {
    var sharding =
        start(
            "pekko-raft { event-store.min-groups = 1, election-timeout { min = 1s, max = 2s }"
                + " }");
    await(Node.get(kit.system()).ready()); // The groups start without any type.

    for (var i = 0; i < 10; i++) {
      var type = accounts("Type" + i);
      await(sharding.init(type));
      var account = sharding.entityRefFor(type.typeKey(), "a");
      assertThat(
              await(
                  account.<Account.Balance>askWithStatus(
                      replyTo -> new Account.Deposit(1, replyTo), TIMEOUT)))
          .isEqualTo(new Account.Balance(1, 1));
    }

    assertThat(await(Explanations.ofLocalPeers(kit.system(), TIMEOUT)))
        .as("one peer of the event group and one of the placement group")
        .hasSize(2);
    awaitUntil(
        () ->
            await(Explanations.ofLocalPeers(kit.system(), TIMEOUT)).stream()
                .allMatch(peer -> peer.status().filter(RaftStatus::quiescent).isPresent()));
  }

  @Test
  @DisplayName("each group has one of Pekko's ranges of slices")
  void groupsAreSliceRanges() {
    start("");
    var pekko = Persistence.get(kit.system());

    for (var i = 0; i < 5000; i++) {
      var id = "Cart|" + i * 7919;
      var range = pekko.getSliceRanges(16).get(Slices.groupOf(id, 16));
      assertThat(Slices.sliceOf(id))
          .isEqualTo(pekko.sliceForPersistenceId(id))
          .isBetween(range.first(), range.second());
    }
  }

  @Test
  @DisplayName("a told command that fails is logged and becomes a dead letter")
  void toldCommandFails() throws Exception {
    var sharding = start("pekko-raft.event-store { min-groups = 1, replicas = 1 }");
    await(sharding.init(accounts("Account")));
    var deadLetters = kit.createDeadLetterProbe();
    var command = new Account.Throw(kit.system().ignoreRef());

    LoggingTestKit.warn("entity Account|a with tell has failed")
        .expect(
            kit.system(),
            () -> {
              sharding.entityRefFor(Account.KEY, "a").tell(command);
              return null;
            });

    awaitValue(() -> deadLetters.receiveMessage().message(), command::equals);
  }

  @Test
  @DisplayName("a store of 16 groups keeps them if the minimum is lowered")
  void keepsGroupsByDefault() throws Exception {
    await(start("pekko-raft.event-store.min-groups = 16").init(accounts("Account")));
    kit.shutdownTestKit();

    var sharding = start("pekko-raft.event-store.min-groups = 1");

    await(sharding.init(accounts("Account")));
    assertThat(RaftStore.get(kit.system()).groups()).hasSize(16);
  }

  @Test
  @DisplayName(
      "a first start that a crash has interrupted ends with the groups of the stored table")
  void interruptedFirstStart() throws Exception {
    start("");
    var placement =
        RaftGroup.spawn(
            kit.system(),
            PlacementTable.GROUP,
            Set.of(LocalPlacement.PEER),
            PlacementStateMachine::new);
    await(new PlacementGroup(placement).store(LocalPlacement.firstTable(3)));
    kit.shutdownTestKit();

    var sharding = start("pekko-raft.event-store.min-groups = 5");
    await(sharding.init(accounts("Account")));

    assertThat(RaftStore.get(kit.system()).groups()).hasSize(3);
    for (var block = 0; block < ClusterNodes.ACCOUNTS; block++) {
      await(
          sharding
              .entityRefFor(Account.KEY, ClusterNodes.accountId(block))
              .<Account.Balance>askWithStatus(replyTo -> new Account.Deposit(1, replyTo), TIMEOUT));
    }
  }

  @Test
  @DisplayName("a node whose groups can't start is not ready, and reports the reason")
  void cannotStart() throws Exception {
    var sharding = start("pekko-raft.wal.journal-plugin-id = lossy");

    assertThatThrownBy(() -> sharding.init(accounts("Account")))
        .hasMessageContaining("lossy.replay-filter.mode");
    assertThat(await(Health.get(kit.system()).ready()).problems())
        .anyMatch(problem -> problem.text().contains("lossy.replay-filter.mode"));
  }
}
