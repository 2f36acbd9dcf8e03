package io.pekkoraft.internal.status;

import io.pekkoraft.admin.ClusterStatus;
import io.pekkoraft.admin.ClusterStatus.Group;
import io.pekkoraft.admin.ClusterStatus.Node;
import io.pekkoraft.admin.LayoutStatus;
import io.pekkoraft.admin.PlacementStatus;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.common.values.LayoutStatusValue;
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

  static ClusterStatus regrouping(
      List<Group> serving, List<Group> inactive, LayoutStatus.Regrouping regrouping) {
    var layout =
        new LayoutStatusValue(
            serving.stream().map(Group::name).toList(),
            false,
            Optional.of(regrouping),
            Optional.empty(),
            Optional.empty());
    return new ClusterStatus(
        Instant.EPOCH,
        "A",
        List.of(),
        serving,
        inactive,
        Optional.of(layout),
        List.of(),
        false,
        List.of(),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        List.of());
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
        List.of(),
        Optional.empty(),
        List.of(moves),
        false,
        List.of(),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        problems);
  }
}
