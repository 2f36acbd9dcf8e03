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
 * What a leader knows of its followers: how much of the log each has ({@link Progress}), which
 * {@linkplain HeartbeatRounds round} it has answered, and when. Learners count as followers, and so
 * do peers that are being added or notified of their removal. This class sends nothing.
 *
 * <p>Silence is measured in nanoseconds of {@link LeaderContact#clock}, which stops while this peer
 * does not read its mailbox.
 */
public final class FollowerTracker {
  private final PeerContext context;
  private final PeerState state;
  private final LeaderContact leaderContact;
  private final HeartbeatRounds rounds;

  private final SortedMap<PeerId, Progress> progress = new TreeMap<>();

  /** When each follower last answered a new round, or else when it was added. */
  private final SortedMap<PeerId, Long> lastHeardAt = new TreeMap<>();

  /**
   * The heartbeat round in which replication to a follower was restarted. The follower's replies to
   * earlier rounds do not count.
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

  /** Adds a follower whose replies to earlier rounds do not count. */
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

  // Their logs.

  /** The progress of each follower. Callers must not add or remove any. */
  public SortedMap<PeerId, Progress> all() {
    return progress;
  }

  /** The index through which a follower's log is known to equal the leader's. */
  public LogIndex match(PeerId follower) {
    return contains(follower) ? progress.get(follower).match() : LogIndex.ZERO;
  }

  /** Sends only heartbeats to these followers, and resumes replication to all others. */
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

  // Their replies.

  public HeartbeatRounds rounds() {
    return rounds;
  }

  /** Returns the number of a new round, which all later messages carry. */
  long beginRound() {
    return rounds.begin(context.nanoTime());
  }

  /**
   * Whether {@code round} began before replication to {@code follower} was restarted. A reply to it
   * may come from an earlier incarnation of the follower.
   */
  public boolean isOutdatedRound(PeerId follower, long round) {
    return round < startedInRound.getOrDefault(follower, 0L);
  }

  /** Whether an acknowledgement must be ignored: it is outdated, or beyond this leader's log. */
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

  // Their silence.

  /**
   * The time by which silence is judged. A follower that would have answered during a jump of
   * manual time counts as heard at this time.
   */
  private long silenceJudgedAt() {
    var now = leaderContact.clock().now();
    context
        .manualTime()
        .ifPresent(peers -> lastHeardAt.replaceAll((id, at) -> peers.isRunning(id) ? now : at));
    return now;
  }

  /** Counts a follower as silent, because another incarnation of it sent a message. */
  public void countAsSilent(PeerId follower) {
    var before = recentlyHeardSince() - 1;
    lastHeardAt.computeIfPresent(follower, (id, at) -> at - before < 0 ? at : before);
  }

  private long recentlyHeardSince() {
    return silenceJudgedAt() - leaderContact.electionTimeout().max().toNanos();
  }

  /** The leader, and the followers that have not been silent for an election timeout. */
  public Set<PeerId> recentlyHeard() {
    var recentlyHeard = new TreeSet<PeerId>();
    recentlyHeard.add(state.id());
    var since = recentlyHeardSince();
    lastHeardAt.forEach(
        (follower, last) -> {
          if (last - since >= 0) {
            recentlyHeard.add(follower);
          }
        });
    return recentlyHeard;
  }

  /** How long each follower has been silent. */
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
   * How long it has been since a quorum answered. The replies need not belong to the same round,
   * because a slow follower still follows this leader.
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

  /** The leader, and the followers that answer and wait for no snapshot. */
  public Set<PeerId> ableToAppend() {
    var peers = new TreeSet<>(Set.of(state.id()));
    silence()
        .forEach(
            (follower, silence) -> {
              if (silence.compareTo(leaderContact.electionTimeout().max()) <= 0
                  && !progress.get(follower).isAwaitingSnapshot()) {
                peers.add(follower);
              }
            });
    return peers;
  }

  /**
   * Adapts the election timeout to the slowest follower, because the quorum may depend on that
   * follower when others fail.
   */
  public void adaptElectionTimeout() {
    var current = silence();
    // No quorum depends on peers that are not voters.
    current.keySet().removeIf(follower -> !state.configuration().isVoter(follower));
    lastSilence.forEach(
        (follower, before) -> {
          var silence = current.getOrDefault(follower, before);
          if (silence.compareTo(before) < 0) {
            leaderContact.followerAnswered(before);
          }
        });
    lastSilence = current;
  }
}
