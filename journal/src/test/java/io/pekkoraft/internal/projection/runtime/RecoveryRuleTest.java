package io.pekkoraft.internal.projection.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.CommandRefused.Reason;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RecoveryRuleTest {
  private static final Duration DELAY = Duration.ofSeconds(3);

  @Test
  @DisplayName("each strategy of Pekko is recognized, and another one is refused")
  void strategies() {

    assertThat(RecoveryRule.of(HandlerRecoveryStrategy.fail()))
        .isEqualTo(new RecoveryRule(0, Duration.ZERO, false));
    assertThat(RecoveryRule.of(HandlerRecoveryStrategy.skip()))
        .isEqualTo(new RecoveryRule(0, Duration.ZERO, true));
    assertThat(RecoveryRule.of(HandlerRecoveryStrategy.retryAndFail(2, DELAY)))
        .isEqualTo(new RecoveryRule(2, DELAY, false));
    assertThat(RecoveryRule.of(HandlerRecoveryStrategy.retryAndSkip(2, DELAY)))
        .isEqualTo(new RecoveryRule(2, DELAY, true));
    assertThatThrownBy(() -> RecoveryRule.of(new HandlerRecoveryStrategy() {}))
        .hasMessageContaining("is not supported");
  }

  @Test
  @DisplayName("an envelope is skipped for its own faults, and not for those of the store")
  void faults() {

    var rule = RecoveryRule.of(HandlerRecoveryStrategy.skip());

    assertThat(List.of(new IOException(), new CommandRefused(Reason.TOO_LARGE, "")))
        .allMatch(rule::skipsAfter);
    assertThat(
            List.of(
                new Overloaded(""),
                new CommandRefused(Reason.DISK_FULL, ""),
                new CompletionException(new OutcomeUnknown(""))))
        .noneMatch(rule::skipsAfter);
  }
}
