package io.pekkoraft.internal.cluster.downing;

import static io.pekkoraft.Futures.awaitUntil;

import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Slow;
import java.nio.file.Path;
import java.util.Map;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class PekkoMembersTest {
  private static final String WITHOUT_TIMERS =
      """
      pekko.cluster { leader-actions-interval = 1h, unreachable-nodes-reaper-interval = 1h }
      pekko-raft.downing.lease = 1h
      """;

  @Test
  @DisplayName("a member joins, becomes unreachable, returns and stops without Pekko's timers")
  void actsOnChanges(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory)) {
      var first = Cluster.get(systems.startNode("n1", "store", WITHOUT_TIMERS));
      var second = Cluster.get(systems.startNode("n2", "store", WITHOUT_TIMERS));
      var members = new PekkoMembers(first);
      var secondMember = new PekkoMembers(second).self();
      awaitUntil(() -> second.selfMember().status().equals(MemberStatus.up()));

      members.overrideDetector(Map.of(secondMember, false));
      awaitUntil(() -> first.state().unreachable().nonEmpty());
      members.overrideDetector(Map.of());
      awaitUntil(() -> first.state().unreachable().isEmpty());

      second.down(second.selfAddress());
      awaitUntil(second::isTerminated);
    }
  }
}
