package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.cluster.placement.LocalPlacement;
import io.pekkoraft.internal.cluster.placement.driver.PlacementGroup;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.persistence.Persistence;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how the event groups (the Raft groups that store the event store's entities) start when the
 * whole store runs in a single actor system.
 */
@FullTier
class OneJvmStartTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir private Path directory;

  @AutoClose("shutdownTestKit")
  private ActorTestKit kit;

  private RaftStore start(String settings) {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.toString()))
                .withFallback(ConfigFactory.parseString(settings))
                .withFallback(ConfigFactory.defaultReferenceUnresolved())
                .resolve());
    return RaftStore.get(kit.system());
  }

  private void writeToEachGroup(int groups) throws Exception {
    for (var group = 0; group < groups; group++) {
      var append = TestEvents.append(TestEvents.idInGroup("Account", group, groups), 1, 1);
      await(JournalNode.get(kit.system()).client().ask(append, TIMEOUT));
    }
  }

  @Test
  @DisplayName("a store has one event group beside the placement group")
  void oneEventGroup() throws Exception {
    await(
        start("pekko-raft { event-store.groups = 1, election-timeout { min = 1s, max = 2s } }")
            .ready());
    writeToEachGroup(1);

    assertThat(await(ExplanationCollector.ofLocalPeers(kit.system(), TIMEOUT)))
        .as("one peer of the event group and one of the placement group")
        .hasSize(2);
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
  @DisplayName("a store of 4 groups refuses a higher and a lower setting, and is unchanged by that")
  void otherNumberOfGroups() throws Exception {
    await(start("pekko-raft.event-store.groups = 4").ready());
    kit.shutdownTestKit();

    for (var groups : List.of(1, 5)) {
      var store = start("pekko-raft.event-store.groups = " + groups);
      assertThatThrownBy(() -> await(store.ready()))
          .hasMessageContainingAll("Set it to 4", "restore --groups " + groups);
      kit.shutdownTestKit();
    }

    await(start("pekko-raft.event-store.groups = 4").ready());
    writeToEachGroup(4);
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

    var store = start("pekko-raft.event-store.groups = 3");
    await(store.ready());

    assertThat(RaftStore.get(kit.system()).groups()).hasSize(3);
    writeToEachGroup(3);
  }

  @Test
  @DisplayName("a node whose groups can't start is not ready, and reports the reason")
  void cannotStart() throws Exception {
    var store = start("pekko-raft.wal.journal-plugin-id = lossy");

    assertThatThrownBy(store::ready).hasMessageContaining("lossy.replay-filter.mode");
    assertThat(await(Health.get(kit.system()).ready()).problems())
        .anyMatch(problem -> problem.description().contains("lossy.replay-filter.mode"));
  }
}
