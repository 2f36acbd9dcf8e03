package io.pekkoraft.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the distributed locks by running their production code in the deterministic simulator, for
 * example in the scenarios of {@link LockScenarios}.
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class LockSimulationTest {
  @Test
  @DisplayName("waiters get the lock in their order, by a notification and with rising tokens")
  void fairQueue() {
    LockScenarios.fairQueue(1);
  }

  @Test
  @DisplayName("a holder that is cut off has time to stop before the next grant, despite drift")
  void cutOffHolder() {
    LockScenarios.cutOffHolder(1);
  }

  @Test
  @DisplayName("a paused holder does not believe in its lock once that is granted again")
  void pausedHolder() {
    LockScenarios.pausedHolder(1);
  }

  @Test
  @DisplayName("an election ends no lock and no place in a queue, even with the shortest TTL")
  void elections() {
    LongStream.rangeClosed(1, Seeds.count(3)).forEach(LockScenarios::elections);
  }

  @Test
  @DisplayName("a dead holder and a dead waiter are both removed within one time to live")
  void deadClients() {
    LockScenarios.deadClients(1);
  }

  @Test
  @DisplayName("a waiter learns of a grant that it has missed, but not of one that has expired")
  void missedGrant() {
    LockScenarios.missedGrant(1);
  }

  @Test
  @DisplayName("a grant from the queue lasts only as long as the waiter's last renewal")
  void unrenewedGrant() {
    LockScenarios.unrenewedGrant(1);
  }

  @Test
  @DisplayName("a caller that times out, cancels or closes leaves no claim in the queue")
  void withdrawals() {
    LockScenarios.withdrawals(1);
  }

  @Test
  @DisplayName("withLock releases the lock when its job succeeds, fails, throws or returns null")
  void finishedJobs() {
    LockScenarios.finishedJobs(1);
  }

  @Test
  @DisplayName("a caller of withLock that gives up leaves the queue, but not a running job's lock")
  void impatientCallers() {
    LockScenarios.impatientCallers(1);
  }

  @Test
  @DisplayName("if a job's own future times out or is cancelled, its lock is lost and expires")
  void abandonedJobs() {
    LockScenarios.abandonedJobs(1);
  }

  @Test
  @DisplayName("a closing client hands a lock over only when its job has stopped")
  void closingHolders() {
    LockScenarios.closingHolders(1);
  }

  @Test
  @DisplayName("behind 100 000 requests, holders keep their locks, and hear of a loss in time")
  void flood() {
    LockScenarios.flood(1, 100_000);
  }

  @Test
  @DisplayName("under random faults, tokens rise and no two clients believe that they hold a lock")
  void randomFaults() {
    var seeds = Seeds.count(6);
    var grants =
        LongStream.rangeClosed(1, seeds).mapToInt(seed -> LockChaos.run(seed).grants()).sum();
    System.out.printf("locks: %d runs, %d grants%n", seeds, grants);
    assertThat(grants).isGreaterThan(5 * seeds);
  }

  @Test
  @DisplayName("a seed replays its run")
  void replays() {
    assertThat(LockChaos.run(2)).isEqualTo(LockChaos.run(2));
  }
}
