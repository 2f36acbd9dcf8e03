package io.pekkoraft.internal.core.raft.feature.slow;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import java.util.ArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class TransferAttemptsTest {
  @Test
  @DisplayName("a leader whose best follower declines tries the other one, and then backs off")
  void declined() {
    var attempts = new TransferAttempts(0);
    var followers = PeerId.setOf("a", "b");
    var made = new ArrayList<String>();

    for (var second = 0; second <= 60; second++) {
      var time = " at " + second;
      attempts
          .next(among -> followers.stream().filter(among).findFirst(), SECONDS.toNanos(second))
          .ifPresent(target -> made.add(target + time));
    }

    assertThat(made)
        .containsExactly("a at 0", "b at 5", "a at 10", "b at 20", "a at 30", "b at 50");
  }
}
