package io.pekkoraft.internal.ops.adminapi;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.raft.rules.diagnosis.TestPeers;
import io.pekkoraft.internal.ops.adminapi.GroupApi.GroupExplanation;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class GroupExplanationTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");

  private static Explanation of(RaftStatus status, Problem.Kind kind) {
    return new Explanation(
        "kv", status.id(), Optional.of(status), List.of(Problem.of(kind, "waits")));
  }

  @Test
  @DisplayName("a group makes progress if its leader has no error, even during a snapshot transfer")
  void progressing() {
    var leader = TestPeers.follower("p1").withRole(Role.LEADER);
    var receiving = of(TestPeers.follower("p2"), Problem.Kind.RECEIVING_SNAPSHOT);
    var sending = of(leader, Problem.Kind.FOLLOWER_NEEDS_SNAPSHOT);
    var stalled = of(leader, Problem.Kind.DISK_STALLED);

    assertThat(GroupExplanation.of("kv", Map.of(P1, sending, P2, receiving)).progressing())
        .isTrue();
    assertThat(GroupExplanation.of("kv", Map.of(P1, stalled, P2, receiving)).progressing())
        .isFalse();
  }
}
