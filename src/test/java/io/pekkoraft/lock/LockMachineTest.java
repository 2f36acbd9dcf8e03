package io.pekkoraft.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.TimerChange.Cancel;
import io.pekkoraft.TimerChange.Start;
import io.pekkoraft.lock.LockProtocol.Acquire;
import io.pekkoraft.lock.LockProtocol.Claims;
import io.pekkoraft.lock.LockProtocol.Expire;
import io.pekkoraft.lock.LockProtocol.GetClaims;
import io.pekkoraft.lock.LockProtocol.Release;
import io.pekkoraft.lock.LockProtocol.Renew;
import io.pekkoraft.lock.LockProtocol.Reopen;
import io.pekkoraft.lock.LockProtocol.Report;
import io.pekkoraft.lock.LockProtocol.Status;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the rules of {@link LockMachine}, the state machine behind the distributed locks. The tests
 * call its handlers directly, without a Raft group.
 */
class LockMachineTest {
  private static final String LOCK = "printer";
  private static final Duration TTL = Duration.ofSeconds(10);

  private final CommandHandler<LockTable> handler = new LockMachine().commandHandler();
  private LockTable table = LockTable.EMPTY;
  private long index;
  private long restoredAt;

  private Effect<?, LockTable> apply(Command<?> command) {
    var context =
        CommandContext.of(LogIndex.of(++index), Term.of(1)).withRestoredAt(LogIndex.of(restoredAt));
    var effect = handler.handle(context, table, command);
    table = effect.newState().orElse(table);
    return effect;
  }

  private Effect<?, LockTable> acquire(String claim) {
    return apply(new Acquire(LOCK, claim, TTL, true));
  }

  private Status tryAcquire(String claim) {
    return status(apply(new Acquire(LOCK, claim, TTL, false)));
  }

  private static Status status(Effect<?, LockTable> effect) {
    return ((Report) effect.result()).status();
  }

  private void restoreAt(long newIndex) {
    restoredAt = newIndex;
    index = newIndex;
  }

  @Test
  @DisplayName("a free lock is granted in the reply, with the index as its token and with a timer")
  void grant() {
    var effect = acquire("a");

    assertThat(effect.result()).isEqualTo(new Report("a", Status.HOLDS, 1, 1));
    assertThat(effect.timers()).containsExactly(new Start("a", TTL, new Expire(LOCK, "a")));
    assertThat(effect.published()).isEmpty();
  }

  @Test
  @DisplayName("one command hands the lock to the oldest waiter, whose timer it leaves alone")
  void handOver() {
    acquire("a");
    acquire("b");
    acquire("c");
    acquire("b");

    var effect = apply(new Release(LOCK, "a"));

    assertThat(effect.published()).containsExactly(new Report("b", Status.HOLDS, 5, 5));
    assertThat(effect.timers()).containsExactly(new Cancel("a"));
    assertThat(apply(new Expire(LOCK, "b")).published())
        .containsExactly(new Report("c", Status.HOLDS, 6, 6));
  }

  @Test
  @DisplayName("what other clients can read about a claim does not let them release it")
  void secretOfClaim() {
    var id = new ClaimIds("node", new Random(1)).idOf(1);
    acquire("a");
    acquire(id);

    var published = (Report) apply(new Release(LOCK, "a")).published().getFirst();
    var listed = (Claims) new LockMachine().queryHandler().answer(table, new GetClaims(LOCK));
    apply(new Release(LOCK, published.claim()));
    apply(new Expire(LOCK, listed.ids().getFirst()));

    assertThat(table.lock(LOCK).isHeldBy(id)).isTrue();
    assertThat(listed.ids()).containsExactly(published.claim());
  }

  @Test
  @DisplayName("a renewal and a repeated acquisition keep the token, and start the timer again")
  void renewal() {
    acquire("a");

    var renewed = apply(new Renew(LOCK, "a", TTL));

    assertThat(renewed.result()).isEqualTo(new Report("a", Status.HOLDS, 1, 2));
    assertThat(renewed.timers()).containsExactly(new Start("a", TTL, new Expire(LOCK, "a")));
    assertThat(acquire("a").result()).isEqualTo(new Report("a", Status.HOLDS, 1, 3));
  }

  @Test
  @DisplayName("a late renewal or release of a former holder changes nothing")
  void lateCommands() {
    acquire("a");
    acquire("b");
    apply(new Expire(LOCK, "a"));
    var before = table;

    var renewed = apply(new Renew(LOCK, "a", TTL));

    assertThat(status(renewed)).isEqualTo(Status.ENDED);
    assertThat(renewed.timers()).isEmpty();
    assertThat(apply(new Release(LOCK, "a")).published()).isEmpty();
    assertThat(table).isEqualTo(before);
  }

  @Test
  @DisplayName("a waiter that leaves does not disturb the holder, and a free lock takes no space")
  void waiterLeaves() {
    acquire("a");
    acquire("b");

    assertThat(apply(new Expire(LOCK, "b")).published()).isEmpty();
    assertThat(table.lock(LOCK).token()).isEqualTo(1);
    apply(new Release(LOCK, "a"));
    assertThat(table.locks().isEmpty()).isTrue();
  }

  @Test
  @DisplayName("a claim that may not wait, or that finds the queue full, is not added")
  void refusals() {
    acquire("holder");
    assertThat(tryAcquire("hasty")).isEqualTo(Status.BUSY);
    for (var i = 0; i < LockMachine.MAX_WAITERS; i++) {
      assertThat(status(acquire("waiter-" + i))).isEqualTo(Status.WAITS);
    }

    var refused = acquire("late");

    assertThat(status(refused)).isEqualTo(Status.QUEUE_FULL);
    assertThat(refused.timers()).isEmpty();
    assertThat(table.lock(LOCK).claims()).doesNotContain("hasty", "late");
    assertThat(status(acquire("waiter-7"))).isEqualTo(Status.WAITS);
  }

  @Test
  @DisplayName("a restore ends all claims, and no lock is granted for the longest time to live")
  void restore() {
    acquire("former");
    restoreAt(1000);

    var first = apply(new Renew(LOCK, "former", TTL));

    assertThat(status(first)).isEqualTo(Status.ENDED);
    assertThat(first.timers())
        .containsExactly(new Start("reopen", TimeToLive.MAX, new Reopen(1000)));
    assertThat(tryAcquire("hasty")).isEqualTo(Status.BUSY);
    assertThat(status(acquire("a"))).isEqualTo(Status.WAITS);
    assertThat(acquire("b").timers()).hasSize(1);

    apply(new Reopen(1000));

    assertThat(tryAcquire("hasty")).isEqualTo(Status.BUSY);
    assertThat(acquire("b").published()).containsExactly(new Report("a", Status.HOLDS, 1007, 1007));
  }

  @Test
  @DisplayName("a new group on a cluster grants at once, although it begins like a restored one")
  void newGroup() {
    restoreAt(1000);

    assertThat(acquire("a").result()).isEqualTo(new Report("a", Status.HOLDS, 1001, 1001));
  }

  @Test
  @DisplayName("the timer of an earlier restore does not end the wait after a later one")
  void secondRestore() {
    acquire("former");
    restoreAt(1000);
    acquire("a");
    restoreAt(2000);

    var effect = apply(new Reopen(1000));

    assertThat(effect.timers())
        .containsExactly(new Start("reopen", TimeToLive.MAX, new Reopen(2000)));
    assertThat(tryAcquire("b")).isEqualTo(Status.BUSY);
  }
}
