package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.rules.replication.HeartbeatRounds;
import io.pekkoraft.internal.core.raft.rules.replication.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.event.Level;

/**
 * Tracks a leader's followers: how much of the log each follower has ({@link Progress}), which
 * {@linkplain HeartbeatRounds heartbeat round} it has answered, and when. A heartbeat round is a
 * set of messages that carry the same number, which the followers return in their replies. The
 * leader uses this information to commit entries, to confirm reads, and to detect that it has lost
 * its quorum. Learners count as followers. So do peers that are being added, and removed peers that
 * the leader is still notifying of their removal. This class sends no messages.
 *
 * <p>A follower's <em>silence</em> is normally the time since it last answered a new heartbeat
 * round. Silence is measured in nanoseconds of {@link LeaderContact#clock}. That clock stops while
 * the leader's heartbeat timer is overdue, so that a pause of the leader does not make its
 * followers appear silent.
 */
public final class FollowerTracker {
  private final PeerContext context;
  private final PeerState state;
  private final LeaderContact leaderContact;
  private final HeartbeatRounds rounds;

  private final SortedMap<PeerId, Progress> progress = new TreeMap<>();

  /**
   * The time at which each follower last answered a new heartbeat round, or the time at which the
   * follower was added if it has not answered yet. {@link #countAsSilent} and {@link
   * #silenceJudgedAt} may adjust this time.
   */
  private final SortedMap<PeerId, Long> lastHeardAt = new TreeMap<>();

  /**
   * For each follower whose progress was reset by {@link Replicator#restartReplication}, the
   * heartbeat round that was started by that reset. The follower's replies to earlier rounds do not
   * count.
   */
  private final SortedMap<PeerId, Long> startedInRound = new TreeMap<>();

  /** How long each other voter had been silent at the last heartbeat tick. */
  private SortedMap<PeerId, Duration> lastSilence = Collections.emptySortedMap();

  FollowerTracker(PeerContext context, PeerState state, LeaderContact leaderContact) {
    this.context = context;
    this.state = state;
    this.leaderContact = leaderContact;
    this.rounds = new HeartbeatRounds(state.id(), context.nanoTime());

    state
        .configuration()
        .peersExcept(state.id())
        .forEach(id -> add(id, state.log().lastIndex().next()));
  }

  private void add(PeerId follower, LogIndex next) {
    lastHeardAt.put(follower, leaderContact.clock().now());
    progress.put(follower, new Progress(next, context.settings().limits().replication()));
  }

  /**
   * Adds a follower and starts a new heartbeat round. The follower's replies to earlier rounds do
   * not count.
   */
  void addInNewRound(PeerId follower, LogIndex next) {
    add(follower, next);
    startedInRound.put(follower, beginRound());
  }

  void remove(PeerId follower) {
    progress.remove(follower);
    lastHeardAt.remove(follower);
    startedInRound.remove(follower);
    rounds.forget(follower);
  }

  public boolean contains(PeerId id) {
    return progress.containsKey(id);
  }

  // The logs of the followers.

  /**
   * Returns the replication progress of each follower. The map is live, and callers must not add or
   * remove entries.
   */
  public SortedMap<PeerId, Progress> all() {
    return progress;
  }

  /**
   * Returns the index through which the log of {@code follower} is known to match the leader's log,
   * or zero if the peer is not a follower.
   */
  public LogIndex match(PeerId follower) {
    return contains(follower) ? progress.get(follower).match() : LogIndex.ZERO;
  }

  /**
   * Pauses replication to the followers in {@code paused}, and resumes replication to all other
   * followers. A paused follower receives heartbeats, but no entries. The leader may pause
   * followers whose disks are nearly full.
   */
  public void pauseOnly(Set<PeerId> paused) {
    progress.forEach((follower, its) -> its.pause(paused.contains(follower)));
  }

  public boolean isPaused(PeerId follower) {
    return contains(follower) && progress.get(follower).isPaused();
  }

  public SortedMap<PeerId, FollowerStatus> status() {
    var status = new TreeMap<PeerId, FollowerStatus>();
    progress.forEach((follower, its) -> status.put(follower, its.status()));
    return status;
  }

  // The replies of the followers.

  public HeartbeatRounds rounds() {
    return rounds;
  }

  /**
   * Starts a new heartbeat round and returns its number. The leader's {@code AppendEntries}
   * messages carry this number until the next round starts.
   */
  long beginRound() {
    return rounds.begin(context.nanoTime());
  }

  /**
   * Returns whether the heartbeat round {@code round} started before replication to {@code
   * follower} was restarted. A reply to such a round may come from an earlier incarnation of the
   * follower, that is, from a time when the follower had another disk.
   */
  public boolean isOutdatedRound(PeerId follower, long round) {
    return round < startedInRound.getOrDefault(follower, 0L);
  }

  /**
   * Returns whether the leader must ignore {@code reply}, because it answers an {@linkplain
   * #isOutdatedRound outdated round} or acknowledges an index beyond the end of the leader's log.
   * The second case is logged as a warning.
   */
  public boolean mustIgnore(AppendAccepted reply) {
    if (reply.matchIndex().isAfter(state.log().lastIndex())) {
      context
          .peerEventLog()
          .log(
              Level.WARN,
              "ignored {}'s acknowledgement of index {}, because this leader's log ends at index"
                  + " {}. If this leader was started from an old copy of its data directory,"
                  + " replace its node.",
              reply.from(),
              reply.matchIndex(),
              state.log().lastIndex());
      return true;
    }
    return isOutdatedRound(reply.from(), reply.round());
  }

  void answered(PeerId follower, long round) {
    if (rounds.answered(follower, round)) {
      lastHeardAt.put(follower, leaderContact.clock().now());
      rounds.updateConfirmed(state.configuration());
    }
  }

  // The time since the followers last answered.

  /**
   * Returns the current time, against which the silence of followers is measured.
   *
   * <p>In tests that use {@code ManualTime}, this method also marks every follower that is running
   * and not isolated from the leader as heard now. Such a test advances the clock in jumps, and the
   * follower would have answered during a jump.
   */
  private long silenceJudgedAt() {
    var now = leaderContact.clock().now();
    context
        .manualTime()
        .ifPresent(peers -> lastHeardAt.replaceAll((id, at) -> peers.isRunning(id) ? now : at));
    return now;
  }

  /**
   * Makes {@code follower} count as not recently heard. Called when a message arrives from another
   * incarnation of the follower, that is, from the follower with another disk.
   */
  public void countAsSilent(PeerId follower) {
    var before = recentlyHeardSince() - 1;
    lastHeardAt.computeIfPresent(follower, (id, at) -> at - before < 0 ? at : before);
  }

  private long recentlyHeardSince() {
    return silenceJudgedAt() - leaderContact.electionTimeout().max().toNanos();
  }

  /**
   * Returns the leader and the followers that have not been silent for longer than the maximum
   * election timeout. The result can include a follower that was just added and has not answered
   * yet.
   */
  public Set<PeerId> recentlyHeard() {
    var recentlyHeard = new TreeSet<PeerId>();
    recentlyHeard.add(state.id());
    var since = recentlyHeardSince();
    lastHeardAt.forEach((follower, last) -> {
      if (last - since >= 0) {
        recentlyHeard.add(follower);
      }
    });
    return recentlyHeard;
  }

  /**
   * Returns how long each follower has been silent, which is normally the time since it last
   * answered a new heartbeat round.
   */
  public SortedMap<PeerId, Duration> silence() {
    var now = silenceJudgedAt();
    var silence = new TreeMap<PeerId, Duration>();
    lastHeardAt.forEach((follower, at) -> silence.put(follower, Duration.ofNanos(now - at)));
    return silence;
  }

  boolean isSilentLongerThan(PeerId follower, Duration limit) {
    return silenceJudgedAt() - lastHeardAt.get(follower) > limit.toNanos();
  }

  /** The voters that have not answered for at least {@code silence}. */
  public SortedSet<PeerId> silentVoters(Duration silence) {
    var before = silenceJudgedAt() - silence.toNanos();
    var silent = state.otherVoters();
    silent.removeIf(voter -> lastHeardAt.getOrDefault(voter, before) - before > 0);
    return silent;
  }

  /**
   * Returns how long the leader has been without replies from a quorum. The replies need not belong
   * to the same heartbeat round, because a slow follower that answers an earlier round still
   * follows this leader.
   */
  public Duration quorumSilentFor() {
    var answered = new TreeSet<PeerId>();
    answered.add(state.id());
    var silence = Duration.ZERO;
    var shortestSilenceFirst = new ArrayList<>(silence().entrySet());
    shortestSilenceFirst.sort(Map.Entry.comparingByValue());
    for (var follower : shortestSilenceFirst) {
      if (state.configuration().isQuorum(answered)) {
        break;
      }
      answered.add(follower.getKey());
      silence = follower.getValue();
    }
    return silence;
  }

  /**
   * Returns the peers that could store a new entry now, provided that their disks have room: the
   * leader, and the followers that have not been silent for longer than the maximum election
   * timeout and are not waiting for a snapshot.
   */
  public Set<PeerId> ableToAppend() {
    var peers = new TreeSet<>(Set.of(state.id()));
    silence()
        .forEach((follower, silence) -> {
          if (silence.compareTo(leaderContact.electionTimeout().max()) <= 0
              && !progress.get(follower).isAwaitingSnapshot()) {
            peers.add(follower);
          }
        });
    return peers;
  }

  /**
   * Adapts the election timeout to the slowest voter, because the quorum may depend on that voter
   * when other voters fail. Called on each heartbeat tick. If a voter's silence is shorter than at
   * the previous tick, its silence at the previous tick shows roughly how late its answer was. This
   * method passes that silence to {@link LeaderContact#followerAnswered}, which can extend the
   * election timeout so that equally late answers arrive in time.
   */
  public void adaptElectionTimeout() {
    var current = silence();
    // Ignore peers that are not voters, because no quorum depends on them.
    current.keySet().removeIf(follower -> !state.configuration().isVoter(follower));
    lastSilence.forEach((follower, before) -> {
      var silence = current.getOrDefault(follower, before);
      if (silence.compareTo(before) < 0) {
        leaderContact.followerAnswered(before);
      }
    });
    lastSilence = current;
  }
}
