package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.core.common.values.ArchiveStatusValue;
import io.pekkoraft.internal.core.common.values.BackupInfoValue;
import io.pekkoraft.internal.core.common.values.RestoreDrillValue;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Disk;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Group;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.GroupState;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Node;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Replica;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StatusRedactionTest {
  private static final String SECRET = "/home/ann";
  private static final PeerId PEER = PeerId.of("p1");
  private static final Problem FAILING = Problem.of(Kind.APPLY_FAILING, SECRET).ofPeer("g", PEER);

  private final StatusRedaction withoutToken = new StatusRedaction(true);

  private static ClusterStatus troubledCluster() {
    var disk = Optional.of(new Disk(1, 0, 2, 3, false, List.of(SECRET), List.of(SECRET)));
    var none = Optional.<String>empty();
    var node =
        new Node("n1", PlacementStatus.State.UP, false, none, 1, 1, none, disk, Optional.empty());
    var replicas = List.of(new Replica("p1", "n1", true, Optional.of(FAILING)));
    var groups =
        List.of(new Group("g", GroupState.UNDER_REPLICATED, true, 1, replicas, List.of(), false));
    var backup = new BackupInfoValue("1", Instant.EPOCH, 1, SECRET, 1, List.of(), List.of());
    var drill = new RestoreDrillValue(Instant.EPOCH, Optional.of(SECRET));
    var archive =
        new ArchiveStatusValue(
            SECRET,
            Optional.empty(),
            Duration.ZERO,
            Optional.of(SECRET),
            true,
            Optional.of(drill),
            List.of(SECRET));
    return new ClusterStatus(
        Instant.EPOCH,
        "n1",
        List.of(node),
        groups,
        List.of(),
        false,
        List.of(),
        List.of(),
        Optional.of(backup),
        Optional.of(archive),
        List.of(
            FAILING,
            Problem.of(Kind.DATA_DAMAGED, SECRET),
            Problem.of(Kind.ARCHIVE_REFUSED, SECRET),
            Problem.of(Kind.NODES_DOWN, "n2 is down.")));
  }

  @Test
  @DisplayName("the status keeps its condition and its own words, but no path and no quotation")
  void status() {
    var shown = withoutToken.status(troubledCluster());

    assertThat(AdminJson.tree(shown).toString()).doesNotContain(SECRET).contains("n2 is down.");
    assertThat(shown.condition()).isEqualTo(troubledCluster().condition());
    assertThat(new StatusRedaction(false).status(troubledCluster())).isEqualTo(troubledCluster());
  }

  @Test
  @DisplayName("the explanation of a peer does not quote the exception of a state machine")
  void explanation() {
    var shown =
        withoutToken.explanation(new Explanation("g", PEER, Optional.empty(), List.of(FAILING)));

    assertThat(shown.description()).doesNotContain(SECRET).contains("can't apply an entry");
  }
}
