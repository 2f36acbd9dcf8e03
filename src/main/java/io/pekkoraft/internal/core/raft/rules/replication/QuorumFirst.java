package io.pekkoraft.internal.core.raft.rules.replication;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides which followers of a busy leader get new entries only with the next heartbeat: those
 * without which the last commit was made. They then write one batch in place of many.
 *
 * <p>If a peer of the fastest quorum stalls, even the leader's own disk, a deferred follower
 * overtakes it after that heartbeat, takes part in the commit, and so is no longer deferred. This
 * rule only delays messages, so safety does not depend on it.
 */
public final class QuorumFirst {
  /** With fewer entries between two regular heartbeats, deferring would save no write. */
  private static final int BUSY_ENTRIES = 2;

  private final boolean isOn;
  private final int maxDeferredBytes;
  private final Set<PeerId> deferred = new TreeSet<>();
  private boolean isBusy;

  /** The entries through this index go to all followers. */
  private LogIndex released = LogIndex.ZERO;

  private long bytesSinceRelease;

  /**
   * @param maxDeferredBytes the size at which deferred entries leave without a heartbeat
   */
  public QuorumFirst(boolean isOn, int maxDeferredBytes) {
    this.isOn = isOn;
    this.maxDeferredBytes = maxDeferredBytes;
  }

  /** Whether followers may be deferred until the next regular heartbeat. */
  public boolean isActive() {
    return isOn && isBusy;
  }

  /** Records how many entries the leader has appended between its last two regular heartbeats. */
  public void intervalEnded(long entries) {
    isBusy = entries >= BUSY_ENTRIES;
    if (!isBusy) {
      deferred.clear();
    }
  }

  /** Records that a batch which ends at {@code last} can be sent. */
  public void batched(LogIndex last, int bytes) {
    bytesSinceRelease += bytes;
    if (bytesSinceRelease >= maxDeferredBytes) {
      releaseThrough(last);
    }
  }

  public void releaseThrough(LogIndex last) {
    released = last;
    bytesSinceRelease = 0;
  }

  /** Records whether the latest commit was made without a follower. */
  public void committed(PeerId follower, boolean without) {
    if (without) {
      deferred.add(follower);
    } else {
      deferred.remove(follower);
    }
  }

  /** Whether a follower gets new entries only with the next heartbeat. */
  public boolean isDeferred(PeerId follower) {
    return deferred.contains(follower);
  }

  /** Whether the message that begins at {@code next} has to wait. */
  public boolean defers(PeerId follower, LogIndex next) {
    return next.isAfter(released) && deferred.contains(follower);
  }
}
