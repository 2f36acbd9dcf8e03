package io.pekkoraft;

import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.util.Objects;

/**
 * The consistency of a read: which recent writes it may miss. Every read sees a state that the
 * group has committed: all writes up to some log index, and no others.
 */
public sealed interface ReadConsistency {
  /**
   * Sees every write that was acknowledged before the read was sent. The leader confirms its
   * leadership with a quorum (ReadIndex, thesis §6.4).
   */
  record Linearizable() implements ReadConsistency {}

  /**
   * Sees every write that was acknowledged before the read was sent, without asking a quorum while
   * the leader holds a lease (thesis §6.4.1). This guarantee requires that no clock drifts more
   * than {@code pekko-raft.reads.max-clock-drift}. Unless {@code pekko-raft.reads.lease} is on, the
   * read is the same as {@link Linearizable}.
   */
  record Lease() implements ReadConsistency {}

  /**
   * Sees every write that was acknowledged before the read was sent. Any peer can answer: a
   * follower asks its leader for the commit index, and answers when it has applied the log through
   * that index.
   */
  record Follower() implements ReadConsistency {}

  /**
   * Sees every write that was acknowledged more than {@code maxStaleness} ago. Any peer can answer;
   * if its state may be older than {@code maxStaleness}, the peer first asks its leader for the
   * commit index. Otherwise it needs neither a leader nor a quorum. A peer that has restarted does
   * not know the age of its state until it has heard from a leader.
   *
   * @param maxStaleness from 0 to 36500 days
   */
  record Stale(Duration maxStaleness) implements ReadConsistency {
    /** 100 years, so that the duration in nanoseconds fits into a {@code long} (292 years). */
    private static final Duration MAX_STALENESS = Duration.ofDays(36_500);

    public Stale {
      Objects.requireNonNull(maxStaleness, "maxStaleness must not be null");
      if (maxStaleness.isNegative()) {
        throw new IllegalArgumentException(
            "maxStaleness must not be negative, but was "
                + SettingsReader.text(maxStaleness)
                + ".");
      }
      if (maxStaleness.compareTo(MAX_STALENESS) > 0) {
        throw new IllegalArgumentException(
            "maxStaleness must not be longer than "
                + MAX_STALENESS.toDays()
                + " days, but was "
                + maxStaleness
                + ".");
      }
    }
  }

  /**
   * Sees at least all writes up to {@code index}. A peer that has applied the index answers also
   * without a leader. A client usually takes the index from an earlier {@link IndexedResult}.
   */
  record AtLeast(LogIndex index) implements ReadConsistency {
    public AtLeast {
      Objects.requireNonNull(index, "index must not be null");
    }
  }

  /**
   * Sees at least everything that the same {@code RaftClient} has written or read before
   * (read-your-writes and monotonic reads). Any peer can answer. Only a {@code RaftClient} supports
   * this consistency. A peer or a {@code RaftGroup} treats it as {@link #follower()}.
   */
  record Session() implements ReadConsistency {}

  /** Misses no acknowledged write, and is answered by the leader: see {@link Linearizable}. */
  static ReadConsistency linearizable() {
    return new Linearizable();
  }

  /**
   * Like {@link #linearizable()}, but trusts the clocks to save a round trip: see {@link Lease}.
   */
  static ReadConsistency lease() {
    return new Lease();
  }

  /** Like {@link #linearizable()}, but any peer answers: see {@link Follower}. */
  static ReadConsistency follower() {
    return new Follower();
  }

  /**
   * May miss the writes of the last {@code maxStaleness}: see {@link Stale}.
   *
   * @throws IllegalArgumentException unless {@code maxStaleness} is from 0 to 36500 days
   */
  static ReadConsistency stale(Duration maxStaleness) {
    return new Stale(maxStaleness);
  }

  /** Misses nothing that the same client has written or read: see {@link Session}. */
  static ReadConsistency session() {
    return new Session();
  }

  /** Misses no write up to {@code index}: see {@link AtLeast}. */
  static ReadConsistency atLeast(LogIndex index) {
    return new AtLeast(index);
  }
}
