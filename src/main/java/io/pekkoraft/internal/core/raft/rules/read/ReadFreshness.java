package io.pekkoraft.internal.core.raft.rules.read;

import io.pekkoraft.LogIndex;
import io.pekkoraft.ReadConsistency;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a peer's local state is recent enough for a read that tolerates stale data. Such
 * a read specifies either a maximum staleness or a minimum log index. The decision does not involve
 * the leader, so it is valid in every role and term.
 *
 * <p>A heartbeat proves nothing about the age of the local state, because the heartbeat may have
 * been delayed or may come from a deposed leader. A read index does provide such a proof (thesis
 * §6.4). For example, a peer requests a read index at 10:00, receives index 7, and applies entry 7.
 * Its state then includes all writes that were acknowledged before 10:00. At 10:20, the peer can
 * still answer a read that tolerates 20 minutes of staleness.
 *
 * <p>All times are readings of a monotonic clock, in nanoseconds, and are meaningless after a
 * restart.
 */
public final class ReadFreshness {
  /**
   * The newest confirmed read index that the peer is known to have applied, or null if there is
   * none yet. The peer's state includes every write that was acknowledged before the time of this
   * proof.
   */
  private @Nullable Proof reached;

  /**
   * A confirmed read index that is newer than {@link #reached} and is not yet known to be applied,
   * or null if there is no such index.
   */
  private @Nullable Proof ahead;

  private record Proof(long time, LogIndex index) {}

  /**
   * Records a confirmed read index: every write that was acknowledged before {@code time} has an
   * index of at most {@code index}.
   *
   * @param applied the last index that the peer has applied
   */
  public void confirmed(long time, LogIndex index, LogIndex applied) {
    advance(applied);
    ahead = new Proof(time, index);
  }

  /**
   * Returns true if a peer that has applied the log through {@code applied} can answer a read with
   * the given consistency from its local state, without contacting the leader.
   */
  public boolean allows(ReadConsistency consistency, LogIndex applied, long now) {
    if (consistency instanceof ReadConsistency.AtLeast atLeast) {
      return applied.isAtLeast(atLeast.index());
    }
    advance(applied);
    return consistency instanceof ReadConsistency.Stale stale
        && isWithin(reached, stale.maxStaleness(), now);
  }

  /**
   * Returns true if a read index has been confirmed for a time that is at most {@code age} before
   * {@code now}, whether or not the peer has applied that index.
   */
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
