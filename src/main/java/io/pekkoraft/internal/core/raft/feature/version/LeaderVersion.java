package io.pekkoraft.internal.core.raft.feature.version;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.leader.FollowerTracker;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Runs on the leader, and raises the group's state machine version once all members implement the
 * new version.
 *
 * <p>During a rolling deployment, some nodes run version 2 of a state machine while others still
 * run version 1. If each peer applied commands by its newest rules, the states of the peers could
 * diverge. Instead, the group has one <em>version in effect</em>, which only a log entry changes,
 * so every peer switches its rules at the same index. Followers report the newest version that they
 * implement in their replies to {@code AppendEntries}. Except in the case below, the version is not
 * raised while any member fails to answer.
 *
 * <p>A release may <em>drop</em> old versions, which means that its state machine no longer
 * implements them. A leader that has dropped the version in effect could not apply any command, so
 * it accepts no commands. If some followers have not reported their version, it waits one election
 * timeout for them, and then puts the oldest version that it implements into effect, even while a
 * member is down. If a follower reports a version below that one, the leader steps down instead,
 * because the change would leave that follower unable to apply the log.
 */
public final class LeaderVersion implements PeerFeature {
  private final PeerState state;
  private final ApplierView applier;
  private final LeaderContact leaderContact;
  private final Replicator replicator;
  private final LeadershipTransfer transfer;
  private final FollowerTracker followers;
  private final ReportedVersions reported;
  private final long electedAtNanos;

  /**
   * True while the group is new and this leader, which implements a version above the one in
   * effect, still needs the version reports of other founding members (the group's initial peers).
   * A group counts as new if, when this leader was elected, the leader's log still began at the
   * group's first index and contained only no-op entries.
   */
  private boolean isFounding;

  private int appended;

  public LeaderVersion(
      PeerState state,
      ApplierView applier,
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
   * Returns whether the log still begins directly after {@code start}, and all of its entries are
   * no-ops.
   *
   * @param start the group's {@code restoredAt} index, which normally precedes its first entry. It
   *     can be above 0 if the group was restored from a backup, for example, or must not repeat the
   *     indexes of an earlier group with the same name
   */
  private static boolean hasOnlyNoOps(RaftLog log, LogIndex start) {
    return log.base().index().equals(start)
        && LongStream.rangeClosed(log.firstIndex().value(), log.lastIndex().value())
            .allMatch(index -> log.entry(LogIndex.of(index)).isNoOp());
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
   * Returns whether the leader of a new group is still waiting for the other founding members to
   * report their versions. The leader waits for at most one election timeout. It accepts no
   * commands meanwhile, because they would be applied by the rules of the older version that is
   * still in effect.
   */
  private boolean awaitsFounders() {
    return isFounding && !hadTimeForReports();
  }

  /**
   * Returns the version that a peer needs in order to apply the log: the version in effect, or a
   * higher version for which this leader has already appended an entry.
   */
  private int required() {
    return Math.max(applier.runtime().version(), appended);
  }

  /**
   * Returns the reason why {@code follower} must not become a voter or the next leader, if it has
   * reported a lower state machine version than the group requires. Such a follower cannot apply
   * the log.
   */
  @Override
  public Optional<String> whyUnfit(PeerId follower) {
    return reported.isOlderThan(follower, required())
        ? Optional.of(
            "It has an older state machine than version "
                + required()
                + ", which the group uses. Upgrade its node, and try again.")
        : Optional.empty();
  }

  /**
   * Appends an entry that raises the version in effect if all members have reported a higher
   * version. May also append one if this leader has dropped the version in effect (see the class
   * comment). Does nothing during a leadership transfer.
   */
  private void raiseIfAllHaveIt() {
    if (applier.supportedVersion() <= required() && !isFounding || transfer.isUnderWay()) {
      return;
    }
    // The leader knows the version in effect only after it has applied the entries of earlier
    // terms, because one of them may raise the version. A new group is the exception, because its
    // log contains only no-ops.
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

  /**
   * Returns the lowest version that this leader and its followers report, or 0 if any follower has
   * not reported its version recently.
   */
  private int commonVersion() {
    var answering = followers.recentlyHeard();
    return followers.all().keySet().stream()
        .mapToInt(follower -> answering.contains(follower) ? reported.current(follower) : 0)
        .reduce(applier.supportedVersion(), Math::min);
  }
}
