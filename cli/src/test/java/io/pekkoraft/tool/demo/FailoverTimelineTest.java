package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.tool.demo.NodeObserver.ObservedNode;
import io.pekkoraft.tool.demo.TicketOfficeNodes.NodeSlot.Phase;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class FailoverTimelineTest {
  private static final long KILLED_AT = 1000;
  private static final ObservedNode DOWN = node("n1", "DOWN", KILLED_AT);

  private final FailoverTimeline failover =
      new FailoverTimeline(node("n1", "FOLLOWER", 0, "1", "2"), KILLED_AT);

  private static ObservedNode node(String id, String role, long since, String... shards) {
    return new ObservedNode(
        id,
        role.equals("DOWN") ? Phase.DOWN : Phase.UP,
        role,
        2,
        0,
        Stream.of(shards).map(shard -> new NodeObserver.Shard(shard, List.of())).toList(),
        List.of(new NodeObserver.RolePeriod(since, role, 2)),
        Optional.empty());
  }

  @Test
  @DisplayName("a leader from before the kill was not elected")
  void noElection() {
    failover.observe(List.of(DOWN, node("n2", "LEADER", 0), node("n3", "FOLLOWER", 0)), 1100);
    assertThat(failover.report().leader()).contains(new FailoverTimeline.Leader("n2", 2, false));
  }

  @Test
  @DisplayName("a leader without a quorum completes no step")
  void noQuorum() {
    failover.observe(List.of(DOWN, node("n2", "LEADER", 0), node("n3", "DOWN", 0)), 1100);
    assertThat(failover.report().steps()).isEmpty();
  }

  @Test
  @DisplayName("the shards have moved when the last one of the killed node runs again")
  void shards() {
    var n2 = node("n2", "LEADER", 1300, "1", "5");
    failover.observe(List.of(DOWN, n2, node("n3", "FOLLOWER", 0)), 2000);
    failover.observe(List.of(DOWN, n2, node("n3", "FOLLOWER", 0, "2")), 3000);

    assertThat(failover.report().steps()).isEqualTo(Map.of("leader", 300L, "shards", 2000L));
    assertThat(failover.report().movedShards()).isEqualTo(Map.of("1", "n2", "2", "n3"));
  }
}
