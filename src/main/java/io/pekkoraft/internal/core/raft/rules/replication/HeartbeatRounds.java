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
 * Tracks a leader's heartbeat rounds, which let the leader prove that it was still the leader at a
 * given time. Linearizable reads and the leader lease rely on this proof (Ongaro's thesis §6.2,
 * §6.4).
 *
 * <p>The leader includes an increasing round number in its messages, and a reply normally repeats
 * that number. A reply to a round proves that the follower had not seen a newer term when the round
 * started. A round is <em>confirmed</em> when a quorum has replied to it, which proves that no
 * newer leader had been elected at the start of the round.
 */
public final class HeartbeatRounds {
  /** The maximum number of rounds whose start times are kept. */
  private static final int MAX_ROUNDS = 64;

  private final PeerId self;
  private final TreeMap<Long, Long> startTimes = new TreeMap<>();
  private final Map<PeerId, Long> answered = new TreeMap<>();

  /**
   * The followers that have replied to the round {@code lastToAll} or a later round, in the order
   * of their replies. {@code lastToAll} is the last round that was sent to all followers.
   */
  private final Set<PeerId> fastestFirst = new LinkedHashSet<>();

  private long last;
  private long lastToAll;
  private long confirmed;
  private long confirmedRoundStart;

  /**
   * Creates the round tracker of a newly elected leader.
   *
   * @param now the time at which this peer won the election. All times in this class are readings
   *     of a monotonic clock, in nanoseconds
   */
  public HeartbeatRounds(PeerId self, long now) {
    this.self = self;
    this.confirmedRoundStart = now;
  }

  /** Returns the number of the most recently started round. */
  public long last() {
    return last;
  }

  /** Starts a new round and returns its number. */
  public long begin(long now) {
    last++;
    startTimes.put(last, now);
    if (startTimes.size() > MAX_ROUNDS) {
      // Drop the start time of the second-oldest round to limit the size of the map. That round
      // then counts as having started with the oldest round. This is safe, because the leader's
      // lease runs from the start of the confirmed round, so an earlier start time only makes the
      // lease end earlier.
      startTimes.remove(startTimes.higherKey(startTimes.firstKey()));
    }
    return last;
  }

  /**
   * Records that the most recently started round is being sent to all followers, so that the order
   * of the replies determines {@link #fastestQuorum}.
   */
  public void sentToAll() {
    lastToAll = last;
    fastestFirst.clear();
  }

  /**
   * Returns a quorum that consists of the leader and its fastest followers. These are the voters
   * that replied first to the last round that was sent to all followers. Returns an empty set if
   * too few followers have replied so far.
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
   * Discards the recorded replies of a peer when replication to that peer stops or restarts. The
   * peer may have lost its data since it replied, or another peer may later use the same id.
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
    // Treat the round numbers as log indexes in order to reuse quorumMatch, which returns the
    // highest value that a quorum has reached.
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

  /**
   * Returns the newest round to which {@code follower} has replied, or 0 if no reply of that
   * follower is recorded.
   */
  public long answeredBy(PeerId follower) {
    return answered.getOrDefault(follower, 0L);
  }

  /** The newest round that a quorum has answered. */
  public long confirmed() {
    return confirmed;
  }

  /**
   * Returns the start time of the newest confirmed round, in nanoseconds, or an earlier time if
   * that start time was not kept. Until a round has been confirmed, returns the time at which this
   * peer won the election.
   */
  public long confirmedRoundStart() {
    return confirmedRoundStart;
  }
}
