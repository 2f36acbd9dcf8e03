package io.pekkoraft.internal.core.raft.rules.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LeaderLeaseTest {
  @Test
  @DisplayName("the leader's lease ends before the follower's promise, even at maximum clock drift")
  void clockDrift() {
    // A promise of 1100 ns lasts 1000 ns on a clock that is 10 % fast. In that time, a clock that
    // is 10 % slow advances by 900 ns.
    var lease = new LeaderLease(Duration.ofNanos(1100), 0.1);
    assertThat(lease.isValidAfter(890)).isTrue();
    assertThat(lease.isValidAfter(900)).isFalse();
  }
}
