package io.pekkoraft.internal.core.raft.rules.replication;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides to which followers a busy leader normally sends new entries only with the next heartbeat,
 * instead of immediately. A commit needs only a quorum, so the leader <em>defers</em> the voters
 * that had not yet acknowledged the latest committed entry when the leader committed it. A deferred
 * follower then writes one large batch to its disk instead of many small batches. For example, in a
 * group of three peers, the leader and the faster follower normally commit each entry, and the
 * slower follower receives the entries with each heartbeat.
 *
 * <p>If a follower in the fastest quorum stalls, or the leader's own disk stalls, a deferred
 * follower overtakes the stalled peer after the next heartbeat. The follower then takes part in the
 * commit and is therefore no longer deferred. This optimization only delays messages, so Raft's
 * safety does not depend on it.
 */
public final class QuorumFirst {
  /**
   * The minimum number of entries that the leader must append in one heartbeat interval to count as
   * busy. With fewer entries, deferring a follower would not save any disk write.
   */
  private static final int BUSY_ENTRIES = 2;

  private final boolean isOn;
  private final int maxDeferredBytes;
  private final Set<PeerId> deferred = new TreeSet<>();
  private boolean isBusy;

  /** The index through which entries may be sent to all followers, including deferred followers. */
  private LogIndex released = LogIndex.ZERO;

  private long bytesSinceRelease;

  /**
   * Creates an instance in which no follower is deferred yet.
   *
   * @param isOn true if the optimization is enabled
   * @param maxDeferredBytes the total size of deferred entries, in bytes, at which they are sent
   *     without waiting for the next heartbeat
   */
  public QuorumFirst(boolean isOn, int maxDeferredBytes) {
    this.isOn = isOn;
    this.maxDeferredBytes = maxDeferredBytes;
  }

  /**
   * Returns true if the optimization is enabled and the leader is busy, so that followers may be
   * deferred until the next regular heartbeat.
   */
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

  /**
   * Records that a new batch of entries is ready to be sent. If the total size of the batches has
   * reached {@code maxDeferredBytes}, this method <em>releases</em> all entries through {@code
   * last}, which means that they may be sent to deferred followers too. The total starts again at
   * zero with each release.
   *
   * @param bytes the size of the batch, in bytes
   */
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

  /**
   * Updates whether {@code follower} is deferred, when the leader advances the commit index.
   *
   * @param without true if the follower is a voter and the latest commit was made without its
   *     acknowledgement, in which case the follower is deferred
   */
  public void committed(PeerId follower, boolean without) {
    if (without) {
      deferred.add(follower);
    } else {
      deferred.remove(follower);
    }
  }

  /**
   * Returns true if {@code follower} is deferred, so that it normally receives new entries only
   * with the next heartbeat.
   */
  public boolean isDeferred(PeerId follower) {
    return deferred.contains(follower);
  }

  /**
   * Returns true if the leader must delay the message to {@code follower} whose first entry has the
   * index {@code next}. This is the case if the follower is deferred and that entry has not been
   * released to all followers yet.
   */
  public boolean defers(PeerId follower, LogIndex next) {
    return next.isAfter(released) && deferred.contains(follower);
  }
}
