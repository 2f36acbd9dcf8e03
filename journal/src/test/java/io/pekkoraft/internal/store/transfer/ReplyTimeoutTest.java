package io.pekkoraft.internal.store.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReplyTimeoutTest {
  private Duration now = Duration.ZERO;
  private Duration lastTimeout;

  private final ReplyTimeout timeout =
      new ReplyTimeout(
          new SystemClock() {
            @Override
            public long nanoTime() {
              return now.toNanos();
            }

            @Override
            public <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration limit) {
              lastTimeout = limit;
              return future;
            }
          });

  /** Sends a request that times out. */
  private CompletableFuture<String> giveUp() {
    var reply = new CompletableFuture<String>();
    var limited = timeout.on(reply);
    now = now.plus(lastTimeout);
    limited.completeExceptionally(new TimeoutException());
    return reply;
  }

  private Duration timeoutOfQuickRequest() {
    timeout.on(CompletableFuture.completedFuture("reply"));
    return lastTimeout;
  }

  @Test
  @DisplayName("lost requests do not lengthen the wait for the next one")
  void lost() {
    for (var i = 0; i < 5; i++) {
      giveUp();
    }
    assertThat(timeoutOfQuickRequest()).isEqualTo(ReplyTimeout.MIN);
  }

  @Test
  @DisplayName("a late reply lengthens the wait, and quick replies shorten it again")
  void slow() {
    var reply = giveUp();
    now = Duration.ofSeconds(5);
    reply.complete("late");

    assertThat(timeoutOfQuickRequest()).hasSeconds(20);
    assertThat(timeoutOfQuickRequest()).hasSeconds(10);
    assertThat(timeoutOfQuickRequest()).hasSeconds(5);
    assertThat(timeoutOfQuickRequest()).isEqualTo(ReplyTimeout.MIN);
  }
}
