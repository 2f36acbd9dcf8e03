package io.pekkoraft.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.pekkoraft.lock.LockProtocol.Report;
import io.pekkoraft.lock.LockProtocol.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests the rules by which a client decides how long it may rely on holding a lock. */
class KnownClaimTest {
  private static final long SECOND = 1_000_000_000;
  private static final TimeToLive TTL = new TimeToLive(Duration.ofSeconds(10), 0.05);

  private final KnownClaim initial = KnownClaim.initial("a", TTL, 0);

  private static Report waits(long index) {
    return new Report("a", Status.WAITS, 0, index);
  }

  private static Report granted(long index) {
    return new Report("a", Status.HOLDS, index, index);
  }

  @Test
  @DisplayName("with the worst drift, a tenth of the time is left when the holder gives up")
  void margin() {
    var holderGivesUp = TTL.validNanos() / 0.95;
    var groupExpires = 10 * SECOND / 1.05;

    assertThat(holderGivesUp).isLessThanOrEqualTo(0.9 * groupExpires);
  }

  @Test
  @DisplayName("a grant from the queue is valid from the waiter's last confirmed request")
  void grantFromQueue() {
    var known = initial.answered(waits(5), 2 * SECOND).notified(granted(9));

    assertThat(known.validUntil()).isEqualTo(2 * SECOND + TTL.validNanos());
    assertThat(known.isFreshGrant(3 * SECOND)).isTrue();
    assertThat(known.isFreshGrant(7 * SECOND)).isFalse();
  }

  @Test
  @DisplayName("a reply that a notification has overtaken renews the claim, and keeps the grant")
  void lateReply() {
    var known = initial.notified(granted(9)).answered(waits(5), SECOND);

    assertThat(known.latest()).isEqualTo(granted(9));
    assertThat(known.renewedAt()).isEqualTo(SECOND);
  }

  @Test
  @DisplayName("a late notification grants nothing to a claim that has expired and waits again")
  void lateNotification() {
    var known = initial.answered(waits(20), 30 * SECOND).notified(granted(9));

    assertThat(known.isFreshGrant(30 * SECOND)).isFalse();
  }

  @Test
  @DisplayName("a holder reads the clock, and a renewal that comes too late does not revive it")
  void pausedHolder() {
    var clock = new AtomicLong(Long.MAX_VALUE - 5);
    var lock =
        new HeldLock(
            "printer", 1, clock.get() + 10, clock::get, signal -> new CompletableFuture<>());
    assertThat(lock.isHeld()).isTrue();

    clock.addAndGet(10);

    assertThat(lock.isHeld()).isFalse();
    assertThat(lock.extendUntil(clock.get() + 10)).isFalse();
    assertThat(lock.isHeld()).isFalse();
  }

  @Test
  @DisplayName("a time to live that an election could outlast is refused, and so is a long one")
  void limits() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> TimeToLive.requireValid(Duration.ofSeconds(2)))
        .withMessageContaining("from 3 s to 120 s");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> TimeToLive.requireValid(Duration.ofSeconds(121)));
  }
}
