package io.pekkoraft.internal.core.raft.rules.replication;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * Decides to which followers a busy leader sends new entries later, instead of immediately. A
 * commit needs only a quorum, so the leader <em>defers</em> the voters that had not yet
 * acknowledged the latest committed entry when the leader committed it. A deferred follower then
 * writes one large batch to its disk instead of many small batches. For example, in a group of
 * three peers, the leader and the faster follower normally commit each entry, and the slower
 * follower receives the entries with each heartbeat, or earlier if the {@link Policy} requires it.
 *
 * <p>If a follower in the fastest quorum stalls, or the leader's own disk stalls, a deferred
 * follower overtakes the stalled peer when it receives its entries. The follower then takes part in
 * the commit and is therefore no longer deferred. This optimization only delays messages, so Raft's
 * safety does not depend on it.
 */
public final class QuorumFirst {
  private final Policy policy;
  private final int maxDeferredBytes;
  private final Set<PeerId> deferred = new TreeSet<>();
  private boolean isBusy;
  private long batchesInInterval;

  /** The index through which entries may be sent to all followers, including deferred followers. */
  private LogIndex released = LogIndex.ZERO;

  private long bytesSinceRelease;

  /** When the policy's maximum delay ends, in nanoseconds; empty if no delay has started. */
  private OptionalLong deadline = OptionalLong.empty();

  /**
   * When a leader defers followers, and for how long.
   *
   * @param busyBatches the number of batches in one heartbeat interval that makes a leader busy
   * @param maxDelay the longest time for which entries are deferred; empty if they may wait for the
   *     next heartbeat
   */
  public record Policy(long busyBatches, Optional<Duration> maxDelay) {
    public static final Policy NEVER = new Policy(Long.MAX_VALUE, Optional.empty());

    /** Defers followers whenever that saves a disk write. */
    public static final Policy UNTIL_HEARTBEAT = new Policy(2, Optional.empty());

    private static final Duration BRIEF_DELAY = Duration.ofMillis(20);
    private static final long BUSY_BATCHES_PER_SECOND = 200;

    /** Keeps a short burst from counting as load if the heartbeat interval is short. */
    private static final long MIN_BUSY_BATCHES = 10;

    /**
     * Defers followers only under a high load, and only briefly. This suits a group whose followers
     * serve stale reads and notifications from their own state.
     */
    public static Policy briefly(Duration heartbeatInterval) {
      var batches = BUSY_BATCHES_PER_SECOND * heartbeatInterval.toMillis() / 1000;
      return new Policy(Math.max(MIN_BUSY_BATCHES, batches), Optional.of(BRIEF_DELAY));
    }
  }

  /**
   * Creates an instance in which no follower is deferred yet.
   *
   * @param maxDeferredBytes the total size of deferred entries, in bytes, at which they are sent
   *     without further delay
   */
  public QuorumFirst(Policy policy, int maxDeferredBytes) {
    this.policy = policy;
    this.maxDeferredBytes = maxDeferredBytes;
  }

  /**
   * Returns true if the leader is busy, so that followers may be deferred until the next regular
   * heartbeat.
   */
  public boolean isActive() {
    return isBusy;
  }

  /** Records a regular heartbeat, which ends one heartbeat interval and starts the next. */
  public void intervalEnded() {
    isBusy = batchesInInterval >= policy.busyBatches();
    batchesInInterval = 0;
    if (!isBusy) {
      deferred.clear();
    }
  }

  /**
   * Releases the entries through {@code last} if the policy's maximum delay has ended, and
   * otherwise starts that delay if necessary. Other releases do not end the delay, because a busy
   * leader would then restart its timer for almost every batch.
   *
   * @return the time after which the caller must call this method again; empty unless this call has
   *     started the delay
   */
  public Optional<Duration> limitDelay(LogIndex last, LongSupplier nanoTime) {
    if (deadline.isPresent()) {
      if (nanoTime.getAsLong() - deadline.getAsLong() >= 0) {
        deadline = OptionalLong.empty();
        releaseThrough(last);
      }
    } else if (isBusy && last.isAfter(released) && policy.maxDelay().isPresent()) {
      deadline = OptionalLong.of(nanoTime.getAsLong() + policy.maxDelay().get().toNanos());
      return policy.maxDelay();
    }
    return Optional.empty();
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
    batchesInInterval++;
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

  /** Returns true if {@code follower} is deferred, so that it receives new entries with a delay. */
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
