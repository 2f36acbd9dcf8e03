package io.pekkoraft;

import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.util.Objects;

/**
 * The consistency level of a read, which determines which recent writes the read may miss and which
 * peers (members of the Raft group) can answer it. At every level, a read sees a state that the
 * group has committed: the state includes all writes up to some log index, and no later writes.
 */
public sealed interface ReadConsistency {
  /**
   * A read that sees every write that was acknowledged before the read was sent. The leader answers
   * after it has confirmed its leadership with a quorum (ReadIndex, thesis §6.4). For a {@code
   * RaftGroup}, a follower in the caller's actor system may answer instead, as for {@link
   * Follower}.
   */
  record Linearizable() implements ReadConsistency {}

  /**
   * A read that sees every write that was acknowledged before the read was sent. While the leader
   * holds a lease, it normally answers without contacting a quorum (thesis §6.4.1). The guarantee
   * requires that no clock drifts by more than {@code pekko-raft.reads.max-clock-drift}. If {@code
   * pekko-raft.reads.lease} is off, the read behaves like {@link Linearizable}.
   */
  record Lease() implements ReadConsistency {}

  /**
   * A read that sees every write that was acknowledged before the read was sent, and that any peer
   * can answer. A follower asks its leader for the commit index, and answers when it has applied
   * the log through that index.
   */
  record Follower() implements ReadConsistency {}

  /**
   * A read that sees every write that was acknowledged more than {@code maxStaleness} ago, and that
   * any peer can answer. If the peer's state may be older than {@code maxStaleness}, the peer first
   * asks its leader for the commit index. Otherwise the peer answers without a leader or a quorum.
   * After a restart, a peer cannot determine the age of its state until it has heard from a leader.
   *
   * @param maxStaleness the maximum age of the state that is read, from 0 to 36500 days
   */
  record Stale(Duration maxStaleness) implements ReadConsistency {
    /**
     * The upper limit for {@code maxStaleness}. It is 100 years, so that the duration in
     * nanoseconds fits into a {@code long}, which can hold 292 years.
     */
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
   * A read that sees at least all writes up to {@code index}. A peer that has applied that index
   * can normally answer even if there is no leader. A client usually obtains the index from an
   * earlier {@link IndexedResult}.
   */
  record AtLeast(LogIndex index) implements ReadConsistency {
    public AtLeast {
      Objects.requireNonNull(index, "index must not be null");
    }
  }

  /**
   * A read that sees at least everything that the same {@code RaftClient} has successfully written
   * or read before (read-your-writes and monotonic reads). Any peer can answer. Only a {@code
   * RaftClient} supports this level; a peer or a {@code RaftGroup} treats it as {@link
   * #follower()}.
   */
  record Session() implements ReadConsistency {}

  /** Returns the level at which the read misses no acknowledged write. See {@link Linearizable}. */
  static ReadConsistency linearizable() {
    return new Linearizable();
  }

  /**
   * Returns a level with the guarantee of {@link #linearizable()} that relies on the clocks to save
   * a round trip. See {@link Lease}.
   */
  static ReadConsistency lease() {
    return new Lease();
  }

  /**
   * Returns a level with the guarantee of {@link #linearizable()} at which any peer can answer. See
   * {@link Follower}.
   */
  static ReadConsistency follower() {
    return new Follower();
  }

  /**
   * Returns a level at which a read may miss the writes that were acknowledged within the last
   * {@code maxStaleness}. See {@link Stale}.
   *
   * @throws IllegalArgumentException if {@code maxStaleness} is negative or longer than 36500 days
   */
  static ReadConsistency stale(Duration maxStaleness) {
    return new Stale(maxStaleness);
  }

  /**
   * Returns the level at which a read sees everything that the same client has written or read
   * before. See {@link Session}.
   */
  static ReadConsistency session() {
    return new Session();
  }

  /** Returns a level at which a read sees all writes up to {@code index}. See {@link AtLeast}. */
  static ReadConsistency atLeast(LogIndex index) {
    return new AtLeast(index);
  }
}
