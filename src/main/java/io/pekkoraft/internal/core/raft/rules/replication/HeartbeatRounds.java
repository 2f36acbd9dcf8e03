package io.pekkoraft.internal.core.raft.rules.replication;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.common.util.Invariant;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tracks a leader's heartbeat rounds. The leader puts an increasing round number into its messages,
 * and each reply repeats the number. A reply to a round proves that the follower had not seen a
 * newer term when the round began. Replies of a quorum prove that this leader still led at that
 * time (thesis §6.2, §6.4).
 */
public final class HeartbeatRounds {
  /** The maximum number of rounds whose start times are kept. */
  private static final int MAX_ROUNDS = 64;

  private final PeerId self;
  private final TreeMap<Long, Long> startTimes = new TreeMap<>();
  private final Map<PeerId, Long> answered = new TreeMap<>();

  /**
   * The followers that have answered the round {@code lastToAll} or a later one, in the order of
   * their replies. {@code lastToAll} is the last round that was sent to all followers.
   */
  private final Set<PeerId> fastestFirst = new LinkedHashSet<>();

  private long last;
  private long lastToAll;
  private long confirmed;
  private long confirmedRoundStart;

  /**
   * @param now the time at which this peer won the election; all times in this class are
   *     nanoseconds of a monotonic clock
   */
  public HeartbeatRounds(PeerId self, long now) {
    this.self = self;
    this.confirmedRoundStart = now;
  }

  /** The number of the round that began last. */
  public long last() {
    return last;
  }

  /** Begins a round, and returns its number. */
  public long begin(long now) {
    last++;
    startTimes.put(last, now);
    if (startTimes.size() > MAX_ROUNDS) {
      // Drops the start time of the second-oldest round. That round then counts as having begun
      // with the oldest round, which can only shorten the lease.
      startTimes.remove(startTimes.higherKey(startTimes.firstKey()));
    }
    return last;
  }

  /** Records that the last round is sent to all followers. */
  public void sentToAll() {
    lastToAll = last;
    fastestFirst.clear();
  }

  /**
   * Returns a quorum that consists of the leader and its fastest followers: those that were the
   * first to answer the last round that was sent to all. Empty while too few followers have
   * answered.
   */
  public Set<PeerId> fastestQuorum(Configuration configuration) {
    var quorum = new TreeSet<>(Set.of(self));
    for (var follower : fastestFirst) {
      if (configuration.isVoter(follower)) {
        quorum.add(follower);
      }
      if (configuration.isQuorum(quorum)) {
        return quorum;
      }
    }
    return Set.of();
  }

  /**
   * Records that a follower has answered a message of {@code round}.
   *
   * @return whether {@code round} is newer than all rounds that the follower has answered before
   */
  public boolean answered(PeerId follower, long round) {
    var isNewer = isNewest(follower, round);
    if (isNewer) {
      answered.put(follower, Math.min(round, last));
      if (round >= lastToAll) {
        fastestFirst.add(follower);
      }
    }
    return isNewer;
  }

  /** Whether {@code round} is newer than all rounds that the follower has answered. */
  public boolean isNewest(PeerId follower, long round) {
    return Math.min(round, last) > answeredBy(follower);
  }

  /**
   * Discards the replies of a peer that is no longer a follower. Another peer may later use its id.
   */
  public void forget(PeerId follower) {
    answered.remove(follower);
    fastestFirst.remove(follower);
  }

  /**
   * Advances {@link #confirmed()} to the newest round that a quorum of {@code configuration} has
   * answered. The leader counts as having answered every round.
   */
  public void updateConfirmed(Configuration configuration) {
    // Rounds are counted like log indexes: the result is the highest that a quorum has reached.
    var round =
        configuration
            .quorumMatch(peer -> LogIndex.of(peer.equals(self) ? last : answeredBy(peer)))
            .value();
    if (round > confirmed) {
      confirm(round);
    }
  }

  private void confirm(long round) {
    Invariant.check(
        round <= last, "the confirmed round %d must not be after the last round %d", round, last);
    confirmed = round;
    var roundStart = startTimes.floorEntry(round);
    if (roundStart != null) {
      confirmedRoundStart = roundStart.getValue();
      startTimes.headMap(roundStart.getKey()).clear();
    }
  }

  /** The newest round that {@code follower} has answered; 0 if there is none. */
  public long answeredBy(PeerId follower) {
    return answered.getOrDefault(follower, 0L);
  }

  /** The newest round that a quorum has answered. */
  public long confirmed() {
    return confirmed;
  }

  /** When the confirmed round began, in nanoseconds. */
  public long confirmedRoundStart() {
    return confirmedRoundStart;
  }
}
