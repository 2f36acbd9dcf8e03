package io.pekkoraft.internal.cluster.placement.cluster;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.LongRun;
import io.pekkoraft.internal.node.Node;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how restarted nodes join or form a cluster. These tests use the real Pekko Cluster, because
 * the simulator has only a model of it.
 */
@FullTier
class JoiningOverNodesTest {
  private static final List<String> SEEDS = List.of("n1", "n2", "n3");

  @TempDir private Path directory;
  @AutoClose private ClusterNodes nodes;

  /** Delays the other extensions as a busy machine does, so that Pekko could found a cluster. */
  public static final class SlowStart extends AbstractExtensionId<Extension> {
    @Override
    public Extension createExtension(ExtendedActorSystem system) {
      var isUp = new CompletableFuture<Boolean>();
      Cluster.get(system).registerOnMemberUp((Runnable) () -> isUp.complete(true));
      isUp.completeOnTimeout(false, 3, TimeUnit.SECONDS).join();
      return new Extension() {};
    }
  }

  private void startThree(String settings) throws Exception {
    nodes = new ClusterNodes(directory, "pekko-raft.event-store.groups = 2");
    nodes.configure(settings);
    nodes.configureSeedNodes();
    nodes.startThree();
    nodes.initAll();
    nodes.depositInEachAccount("n1", 1);
  }

  private void killSeeds() throws Exception {
    for (var id : SEEDS) {
      nodes.kill(id);
    }
  }

  private void awaitOneCluster(String... ids) throws Exception {
    var all = Stream.of(ids).map(id -> Cluster.get(nodes.system(id))).toList();
    for (var id : ids) {
      nodes.awaitUp(id);
    }
    for (var cluster : all) {
      awaitUntil(() ->
          all.stream().allMatch(other -> cluster.state().members().contains(other.selfMember())));
    }
  }

  @Test
  @DisplayName(
      "two of three nodes serve and form a cluster without the first seed node, which joins later")
  void withoutFirstSeed() throws Exception {
    startThree("");
    killSeeds();

    nodes.start("n2");
    nodes.start("n3");
    nodes.initAll();
    nodes.depositInEachAccount("n3", 2);
    awaitOneCluster("n2", "n3");

    nodes.start("n1");
    awaitOneCluster("n1", "n2", "n3");
  }

  @Test
  @DisplayName("restarted seed nodes rejoin the remaining node while its lease lasts")
  void seedsRestart() throws Exception {
    startThree(ClusterNodes.LONG_LEASE);
    nodes.start("n4");
    nodes.initAll();
    nodes.awaitUp("n4");
    killSeeds();

    List.of("n3", "n2").forEach(nodes::start);
    nodes.configure(
        "pekko.library-extensions = [\"%s\"] ${pekko.library-extensions}"
            .formatted(SlowStart.class.getName()));
    var firstSeed = nodes.start("n1");

    assertThat(Cluster.get(firstSeed).state().getMembers())
        .as("n1 has joined the cluster of n4, or none yet")
        .map(Member::address)
        .satisfiesAnyOf(
            members -> assertThat(members).isEmpty(),
            members -> assertThat(members).anyMatch(nodes.address("n4")::equals));
    awaitOneCluster("n1", "n2", "n3", "n4");
    nodes.initAll();
    nodes.depositInEachAccount("n4", 2);
  }

  @Test
  @LongRun
  @DisplayName("by default, a node that restarts at once rejoins after its predecessor's eviction")
  void quickRestart() throws Exception {
    startThree("pekko-raft.downing.trust-refused-connections = off");
    nodes.kill("n1");

    nodes.start("n1");

    awaitOneCluster("n1", "n2", "n3");
    assertThat(Node.get(nodes.system("n2")).placement().evictions()).hasSize(1);
  }

  @Test
  @DisplayName("a first seed node without a disk does not start")
  void firstSeedWithoutDisk() {
    nodes = new ClusterNodes(directory, "");
    nodes.configureSeedNodes();

    assertThatThrownBy(() -> nodes.startWithoutDisk("n1"))
        .hasMessageContaining("is the first seed node but stores no data");
  }

  @Test
  @DisplayName("all nodes may return with new addresses")
  void newAddresses() throws Exception {
    startThree("");
    killSeeds();

    nodes.configureSeedNodes();
    nodes.startThree();
    nodes.initAll();

    nodes.depositInEachAccount("n2", 2);
    awaitOneCluster("n1", "n2", "n3");
  }
}
