package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Raises the version of the state machine that is in effect, once all members have that version.
 * Each peer changes its rules at the index of that entry, so replicas can't differ because their
 * nodes were upgraded at different times. A member that does not answer holds the version back.
 */
public final class LeaderVersion {
  private final PeerState state;
  private final Applier<?> applier;
  private final LeaderContact leaderContact;
  private final Replicator replicator;
  private final Followers followers;
  private final long electedAtNanos;

  /** Whether the log has only no-ops, and not all founders have reported their version. */
  private boolean isFounding;

  private int appended;

  public LeaderVersion(
      PeerState state, Applier<?> applier, LeaderContact leaderContact, Replicator replicator) {
    this.state = state;
    this.applier = applier;
    this.leaderContact = leaderContact;
    this.replicator = replicator;
    this.followers = replicator.followers();
    this.electedAtNanos = leaderContact.clock().now();
    this.isFounding =
        applier.supportedVersion() > applier.runtime().version()
            && hasOnlyNoOps(state.log(), applier.runtime().restoredAt());
  }

  /**
   * @param start the index after which the group has begun
   */
  private static boolean hasOnlyNoOps(RaftLog log, LogIndex start) {
    return log.base().index().equals(start)
        && LongStream.rangeClosed(log.firstIndex().value(), log.lastIndex().value())
            .allMatch(index -> log.entry(LogIndex.of(index)).kind() == LogEntry.Kind.NO_OP);
  }

  /**
   * Whether the leader of a new group still waits for the versions of the other founders, for up to
   * an election timeout. A command would meanwhile be applied by the rules of version 1.
   */
  public boolean awaitsFounders() {
    return isFounding
        && leaderContact.clock().now() - electedAtNanos
            < leaderContact.electionTimeout().max().toNanos();
  }

  /** The version in effect, or the one that this leader is putting into effect. */
  private int required() {
    return Math.max(applier.runtime().version(), appended);
  }

  /** Whether a follower's state machine is known to be too old to apply the log. */
  public boolean isOutdated(PeerId follower) {
    return followers.versions().isOlderThan(follower, required());
  }

  /**
   * @throws ChangeRefused if a peer that is to become a voter is outdated
   */
  void requireUpToDate(PeerId newVoter) {
    if (isOutdated(newVoter)) {
      throw new ChangeRefused(
          ChangeRefused.Reason.NOT_READY,
          newVoter
              + " has an older state machine than version "
              + required()
              + ", which the group uses. The members are unchanged. Upgrade its node, and try"
              + " again.");
    }
  }

  /** Returns the entry that raises the version, if one is due. The caller must append it. */
  public Optional<LogEntry> raiseIfAllHaveIt() {
    if (applier.supportedVersion() <= required() && !isFounding) {
      return Optional.empty();
    }
    // Only a leader that has applied the entries of earlier terms knows the version in effect.
    var knowsVersion = isFounding || applier.lastApplied().isAtLeast(replicator.firstOwnIndex());
    var common = knowsVersion ? commonVersion() : 0;
    isFounding &= common == 0;
    if (common <= required()) {
      return Optional.empty();
    }
    appended = common;
    return Optional.of(LogEntry.version(state.term(), common));
  }

  /** The lowest version of all peers; 0 if one of them has not reported its version recently. */
  private int commonVersion() {
    var answering = followers.recentlyHeard();
    return followers.all().keySet().stream()
        .mapToInt(
            follower -> answering.contains(follower) ? followers.versions().current(follower) : 0)
        .reduce(applier.supportedVersion(), Math::min);
  }
}
