package io.pekkoraft.internal.cluster.placement;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine.Read;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine.Replace;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine.State;
import io.pekkoraft.internal.cluster.placement.gossip.NodeGossip.Gossip;
import io.pekkoraft.internal.cluster.placement.gossip.SampleNode;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.RecoveryHistory;
import io.pekkoraft.internal.cluster.placement.plan.SamplePlacement;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializers;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class PlacementSerializerTest {
  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT = ActorTestKit.create();

  private static final PlacementTable TABLE =
      new PlacementTable(
          "id",
          7,
          2,
          true,
          1,
          2,
          new TreeMap<>(Map.of(1, SamplePlacement.dataDir(1), 2, SamplePlacement.dataDir(2))),
          new TreeMap<>(Map.of("events-0", new TreeSet<>(Set.of(1)))),
          List.of(new PlacementTable.Move("events-0", 1, 2)),
          new RecoveryHistory(
              new TreeMap<>(Map.of("events-0", new RecoveryHistory.RecoveryGeneration(5, 1))),
              new TreeSet<>(Set.of("d3"))),
          1,
          List.of(),
          List.of(),
          List.of(),
          new TreeMap<>());

  private final Serialization serialization = SerializationExtension.get(KIT.system());
  private final PekkoCommandCodec codec = new PekkoCommandCodec(serialization);

  static Stream<Object> messages() {
    var report = SampleNode.node(1).leading("events-0").reaching(1, 2).inCluster(1, 2).report();
    return Stream.of(
        TABLE,
        new State(Optional.of(TABLE)),
        new Replace(TABLE),
        new Read(),
        new Gossip(report, 3, Optional.of(TABLE)));
  }

  @ParameterizedTest
  @MethodSource("messages")
  @DisplayName("a message names no class, matches its golden file, and is read back")
  void goldenFiles(Object message) {
    var manifest = Serializers.manifestFor(serialization.findSerializerFor(message), message);
    var bytes = codec.encode(message);

    assertThat(new String(bytes.array(), ISO_8859_1)).doesNotContain("pekkoraft");
    GoldenFile.matching("placement/" + manifest, bytes.array());
    assertThat(codec.decode(bytes)).isEqualTo(message);
  }

  @Test
  @DisplayName("neither a driver nor a replica reads a newer table, but gossip tells its version")
  void newerTable() {
    var newer = TABLE.withFormatVersion(99);
    for (var message : List.of(newer, new State(Optional.of(newer)), new Replace(newer))) {
      var bytes = codec.encode(message);
      assertThatThrownBy(() -> codec.decode(bytes)).hasMessageContaining("has format version 99");
    }
    var gossip = new Gossip(SampleNode.node(1).report(), 1, Optional.of(newer));
    assertThat(codec.decode(codec.encode(gossip))).isEqualTo(gossip);
  }

  @Test
  @DisplayName("evictions are read back, with and without their count of replacements")
  void evictions() {
    var table =
        TABLE
            .withEviction(new NodeIncarnation("a", 1), Reason.LINK_CUT, 5)
            .withEviction(new NodeIncarnation("b", 2), Reason.CLUSTER_REPLACED, 6);

    assertThat(codec.decode(codec.encode(table))).isEqualTo(table);
  }
}
