package io.pekkoraft.internal.entity.region;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LocalLeaderTest {
  /** The same value as the private limit in {@link LocalLeader}. */
  private static final int MAX_ACCEPTED_STREAMS = 1000;

  private final LocalLeader leader = new LocalLeader(null);

  @Test
  @DisplayName("if other nodes open too many command streams, the oldest one is no longer accepted")
  void dropsOldestStream() {
    for (var id = 1; id <= MAX_ACCEPTED_STREAMS + 1; id++) {
      assertThat(leader.admit(new RequestStream(id, true))).isTrue();
    }
    assertThat(leader.admit(new RequestStream(1, false))).isFalse();
    assertThat(leader.admit(new RequestStream(2, false))).isTrue();
  }

  @Test
  @DisplayName(
      "after two losses of leadership, the leader change ends only when the processor has returned"
          + " its commands twice")
  void leadershipLostTwice() {
    leader.leadershipLost();
    leader.leadershipLost();
    leader.commandsReturned(Set.of("a"));
    assertThat(leader.isChangingLeader()).isTrue();
    leader.commandsReturned(Set.of("b"));
    assertThat(leader.isChangingLeader()).isFalse();
  }

  @Test
  @DisplayName(
      "only the entities that the processor reported last are busy, until it releases them")
  void entitiesAreBusyUntilReleased() {
    leader.leadershipLost();
    leader.leadershipLost();
    leader.commandsReturned(Set.of("a"));
    leader.commandsReturned(Set.of("b"));
    assertThat(leader.isBusy("a")).isFalse();
    assertThat(leader.isBusy("b")).isTrue();
    leader.released("b");
    assertThat(leader.isBusy("b")).isFalse();
  }
}
