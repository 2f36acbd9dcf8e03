package io.pekkoraft.internal.entity.region;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LocalLeaderTest {
  /** The same value as the private limit in {@link LocalLeader}. */
  private static final int MAX_ACCEPTED_STREAMS = 1000;

  private final LocalLeader leader = new LocalLeader();

  @Test
  @DisplayName("if other nodes open too many command streams, the oldest one is no longer accepted")
  void dropsOldestStream() {
    for (var id = 1; id <= MAX_ACCEPTED_STREAMS + 1; id++) {
      assertThat(leader.admit(new CommandStream(0, id, true))).isTrue();
    }
    assertThat(leader.admit(new CommandStream(0, 1, false))).isFalse();
    assertThat(leader.admit(new CommandStream(0, 2, false))).isTrue();
  }
}
