package io.pekkoraft.cluster.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.group.GroupNames;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@link ClusterRaft} on a single node, with the configuration includes that need no cluster.
 * {@code ClusterRaft} starts machine groups, which run an application's state machine on nodes that
 * the library chooses.
 */
@FullTier
class ClusterRaftInOneJvmTest {
  @TempDir private Path directory;
  private ActorTestKit kit;

  private ClusterRaft start(String settings) {
    stop();
    kit =
        ActorTestKit.create(
            ConfigFactory.parseString(settings)
                .withValue(
                    "pekko-raft.data-dir", ConfigValueFactory.fromAnyRef(directory.toString()))
                .withFallback(ConfigFactory.defaultReferenceUnresolved())
                .resolve());
    return ClusterRaft.get(kit.system());
  }

  private ClusterRaft startWithoutCluster() {
    return start("include classpath(\"pekko-raft-persistence\")");
  }

  @AfterEach
  void stop() {
    if (kit != null) {
      kit.shutdownTestKit();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"pekko-raft", "pekko-raft-persistence"})
  @DisplayName("a machine serves at once in a test, and no plain group shares its name")
  void inTest(String include) throws Exception {
    var raft =
        start("include classpath(\"" + include + "\")\ninclude classpath(\"pekko-raft-test\")");

    var group = raft.init("sum", SumMachine::new);
    var leading = new CompletableFuture<Term>();
    group.spawnWhileLeader(
        "job",
        term -> {
          leading.complete(term);
          return Behaviors.empty();
        });

    assertThat(await(group.propose(new Add(2)))).isEqualTo(2);
    assertThat(await(leading)).isEqualTo(await(group.admin().leader()).orElseThrow().term());

    var peers = PeerId.setOf("p1");
    assertThatThrownBy(() -> RaftGroup.spawn(kit.system(), "sum", peers, SumMachine::new))
        .hasMessageContaining("belongs to a machine group");
    RaftGroup.spawn(kit.system(), "plain", peers, SumMachine::new);
    assertThatThrownBy(() -> raft.init("plain", SumMachine::new))
        .hasMessageContaining("A plain group");
    for (var reserved : List.of("events-7", "raft-placement")) {
      assertThatThrownBy(() -> raft.init(reserved, SumMachine::new))
          .hasMessageContaining("is reserved");
      assertThatThrownBy(() -> raft.deleteInUse(reserved)).hasMessageContaining("is reserved");
    }
  }

  @Test
  @DisplayName("without a cluster, a group keeps its state until it is deleted")
  void restartAndDeletion() throws Exception {
    await(startWithoutCluster().init("sum", SumMachine::new).propose(new Add(2)));
    assertThat(await(startWithoutCluster().init("sum", SumMachine::new).read(new Get())))
        .isEqualTo(2);

    var raft = startWithoutCluster();
    await(RaftStore.get(kit.system()).ready());
    assertThat(await(ClusterMonitor.get(kit.system()).status()).problems().toString())
        .contains("ctl delete-group sum");
    assertThat(await(raft.delete("sum"))).isTrue();
    assertThat(await(raft.delete("sum"))).isFalse();
    assertThat(await(raft.init("sum", SumMachine::new).read(new Get()))).isZero();
  }

  @Test
  @DisplayName("the data of a plain group that is not running keeps its name from a machine group")
  void dataOfPlainGroup() throws Exception {
    start("");
    await(
        RaftGroup.spawn(kit.system(), "sum", PeerId.setOf("s1"), SumMachine::new)
            .propose(new Add(1)));

    start("");
    WalExtension.open(kit.system());

    assertThat(GroupNames.get(kit.system()).takeForMachineGroup("sum")).isFalse();
    assertThat(GroupNames.get(kit.system()).takeForMachineGroup("su")).isTrue();
  }

  @Test
  @DisplayName("without an include, the call says which one it needs")
  void noInclude() {
    assertThatThrownBy(() -> start("").init("sum", SumMachine::new))
        .hasMessageContaining("include classpath");
  }
}
