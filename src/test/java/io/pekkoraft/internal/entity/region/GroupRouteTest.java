package io.pekkoraft.internal.entity.region;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.group.client.LeaderCache;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class GroupRouteTest {
  /** The same value as the private limit in {@link GroupRoute}. */
  private static final int MAX_ACCEPTED_STREAMS = 1000;

  private final GroupRoute route = new GroupRoute(0, null, new LeaderCache(List::of, 0));

  @Test
  @DisplayName("if other nodes open too many command streams, the oldest one is no longer accepted")
  void dropsOldestStream() {
    for (var id = 1; id <= MAX_ACCEPTED_STREAMS + 1; id++) {
      assertThat(route.admit(new CommandStream(id, true))).isTrue();
    }
    assertThat(route.admit(new CommandStream(1, false))).isFalse();
    assertThat(route.admit(new CommandStream(2, false))).isTrue();
  }

  @Test
  @DisplayName(
      "after two losses of leadership, the leader change ends only when the processor has returned"
          + " its commands twice")
  void leadershipLostTwice() {
    route.leadershipLost();
    route.leadershipLost();
    route.commandsReturned(Set.of("a"));
    assertThat(route.isChangingLeader()).isTrue();
    route.commandsReturned(Set.of("b"));
    assertThat(route.isChangingLeader()).isFalse();
  }

  @Test
  @DisplayName(
      "only the entities that the processor reported last are busy, until it releases them")
  void entitiesAreBusyUntilReleased() {
    route.leadershipLost();
    route.leadershipLost();
    route.commandsReturned(Set.of("a"));
    route.commandsReturned(Set.of("b"));
    assertThat(route.isBusy("a")).isFalse();
    assertThat(route.isBusy("b")).isTrue();
    route.released("b");
    assertThat(route.isBusy("b")).isFalse();
  }
}
