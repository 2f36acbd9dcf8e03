package io.pekkoraft.internal.core.raft.rules.read;

import io.pekkoraft.LogIndex;
import io.pekkoraft.ReadConsistency;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a peer's state is recent enough for a read that may miss writes. The decision
 * needs no leader, so it holds in every role and term.
 *
 * <p>A heartbeat says nothing about the age of a state, because it may be late or come from a
 * deposed leader. A read index does (thesis §6.4). If a peer asks for one at 10:00, gets 7, and
 * applies entry 7, its state has all writes that were acknowledged before 10:00. At 10:20, it can
 * still answer a read that may be 20 minutes stale.
 *
 * <p>Times are nanoseconds of a monotonic clock. They mean nothing after a restart.
 */
public final class ReadFreshness {
  /** The newest proof whose index is applied. */
  private @Nullable Proof reached;

  /** A newer proof, whose index was not applied yet. */
  private @Nullable Proof ahead;

  private record Proof(long time, LogIndex index) {}

  /**
   * Records that no write that was acknowledged before {@code time} lies beyond {@code index}.
   *
   * @param applied the last index that the peer has applied
   */
  public void confirmed(long time, LogIndex index, LogIndex applied) {
    advance(applied);
    ahead = new Proof(time, index);
  }

  /** Whether the state at {@code applied} satisfies {@code consistency} without a leader. */
  public boolean allows(ReadConsistency consistency, LogIndex applied, long now) {
    if (consistency instanceof ReadConsistency.AtLeast atLeast) {
      return applied.isAtLeast(atLeast.index());
    }
    advance(applied);
    return consistency instanceof ReadConsistency.Stale stale
        && isWithin(reached, stale.maxStaleness(), now);
  }

  /** Whether a read index was confirmed for a time at most {@code age} ago. */
  public boolean wasConfirmedWithin(Duration age, long now) {
    return isWithin(ahead, age, now) || isWithin(reached, age, now);
  }

  private static boolean isWithin(@Nullable Proof proof, Duration age, long now) {
    return proof != null && now - proof.time() <= age.toNanos();
  }

  private void advance(LogIndex applied) {
    if (ahead != null && applied.isAtLeast(ahead.index())) {
      reached = ahead;
      ahead = null;
    }
  }
}
