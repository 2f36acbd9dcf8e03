package io.pekkoraft.internal.core.raft.feature.version;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.leader.FollowerTracker;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Raises the version of the state machine that is in effect, once all members have that version.
 * Each peer changes its rules at the index of that entry, so replicas can't differ because their
 * nodes were upgraded at different times. A member that does not answer holds the version back.
 *
 * <p>A leader whose state machine has dropped the version in effect could not apply any command, so
 * it accepts none. It steps down if a follower still runs an older release. Otherwise it puts its
 * oldest version into effect, even while a member is down.
 */
public final class LeaderVersion implements PeerFeature {
  private final PeerState state;
  private final Applier<?> applier;
  private final LeaderContact leaderContact;
  private final Replicator replicator;
  private final LeadershipTransfer transfer;
  private final FollowerTracker followers;
  private final ReportedVersions reported;
  private final long electedAtNanos;

  /** Whether the log has only no-ops, and not all founders have reported their version. */
  private boolean isFounding;

  private int appended;

  public LeaderVersion(
      PeerState state,
      Applier<?> applier,
      LeaderContact leaderContact,
      Replicator replicator,
      LeadershipTransfer transfer) {
    this.state = state;
    this.applier = applier;
    this.leaderContact = leaderContact;
    this.replicator = replicator;
    this.transfer = transfer;
    this.followers = replicator.followers();
    this.reported = new ReportedVersions(followers);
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

  @Override
  public void onPeerMessage(PeerMessage message) {
    if (message instanceof AppendAccepted reply) {
      reported.record(reply.from(), reply.machineVersion(), reply.round());
      raiseIfAllHaveIt();
    }
  }

  @Override
  public void onRoleChanged(Optional<PeerId> leader) {
    raiseIfAllHaveIt();
  }

  @Override
  public void onHeartbeat() {
    raiseIfAllHaveIt();
  }

  @Override
  public void onStateChanged() {
    raiseIfAllHaveIt();
  }

  @Override
  public boolean forbids(Action action) {
    return switch (action) {
      case ACCEPT_COMMANDS -> awaitsFounders() || hasDroppedRequired();
      case LEAD -> hasDroppedRequired() && hasAppliedEarlierTerms() && hasOlderFollower();
      default -> false;
    };
  }

  private boolean hasDroppedRequired() {
    return required() < applier.oldestVersion();
  }

  private boolean hasAppliedEarlierTerms() {
    return applier.lastApplied().isAtLeast(replicator.firstOwnIndex());
  }

  private boolean hasOlderFollower() {
    return followers.all().keySet().stream()
        .anyMatch(follower -> reported.isOlderThan(follower, applier.oldestVersion()));
  }

  private boolean hadTimeForReports() {
    return leaderContact.clock().now() - electedAtNanos
        >= leaderContact.electionTimeout().max().toNanos();
  }

  /**
   * Whether the leader of a new group still waits for the versions of the other founders, for up to
   * an election timeout. A command would meanwhile be applied by the rules of version 1.
   */
  private boolean awaitsFounders() {
    return isFounding && !hadTimeForReports();
  }

  /** The version in effect, or the one that this leader is putting into effect. */
  private int required() {
    return Math.max(applier.runtime().version(), appended);
  }

  /** A follower whose state machine is known to be too old cannot apply the log. */
  @Override
  public Optional<String> whyUnfit(PeerId follower) {
    return reported.isOlderThan(follower, required())
        ? Optional.of(
            "It has an older state machine than version "
                + required()
                + ", which the group uses. Upgrade its node, and try again.")
        : Optional.empty();
  }

  /** Appends the entry that raises the version, if all members have a higher one. */
  private void raiseIfAllHaveIt() {
    if (applier.supportedVersion() <= required() && !isFounding || transfer.isUnderWay()) {
      return;
    }
    // Only a leader that has applied the entries of earlier terms knows the version in effect.
    var knowsVersion = isFounding || hasAppliedEarlierTerms();
    var common = knowsVersion ? commonVersion() : 0;
    isFounding &= common == 0;
    if (hasDroppedRequired()
        && hasAppliedEarlierTerms()
        && hadTimeForReports()
        && !hasOlderFollower()) {
      common = Math.max(common, applier.oldestVersion());
    }
    if (common > required()) {
      appended = common;
      replicator.append(LogEntry.version(state.term(), common));
    }
  }

  /** The lowest version of all peers; 0 if one of them has not reported its version recently. */
  private int commonVersion() {
    var answering = followers.recentlyHeard();
    return followers.all().keySet().stream()
        .mapToInt(follower -> answering.contains(follower) ? reported.current(follower) : 0)
        .reduce(applier.supportedVersion(), Math::min);
  }
}
