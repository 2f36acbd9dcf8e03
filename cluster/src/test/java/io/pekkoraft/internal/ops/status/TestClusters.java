package io.pekkoraft.internal.ops.status;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Group;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Node;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

final class TestClusters {
  private TestClusters() {}

  static Node node(String name, boolean down, Optional<String> zone) {
    var state = down ? PlacementStatus.State.DOWN : PlacementStatus.State.UP;
    return new Node(
        name, state, down, zone, 1, 0, Optional.empty(), Optional.empty(), Optional.empty());
  }

  static ClusterStatus status(
      String self,
      List<Node> nodes,
      List<Group> groups,
      List<Problem> problems,
      PlacementStatus.Move... moves) {
    return new ClusterStatus(
        Instant.EPOCH,
        self,
        nodes,
        groups,
        List.of(moves),
        false,
        List.of(),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        problems);
  }
}
