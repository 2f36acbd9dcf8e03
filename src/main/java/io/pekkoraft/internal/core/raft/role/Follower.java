package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.follower.ApplyPace;
import io.pekkoraft.internal.core.raft.follower.FollowerReads;
import io.pekkoraft.internal.core.raft.follower.SnapshotInstaller;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerFeature.Action;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReleaseLog;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckElectionTimer;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.RaftMessage;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * The role of a peer that accepts entries from the current leader (§5.3), and starts an election
 * when its election timer expires (§5.2). A follower also installs the leader's snapshots and
 * serves reads. Like every role, it answers candidates according to the rules in {@link Role}.
 *
 * <p>The leader numbers its heartbeats in <em>heartbeat rounds</em>, and a reply normally repeats
 * the number. Replies from a quorum prove to the leader that it had not been deposed when the round
 * began. The leader relies on this for reads (thesis §6.4).
 */
final class Follower extends Role {
  private final FollowerReads reads;
  private final SnapshotInstaller installer;
  private final ApplyPace pace;
  private Optional<PeerId> leader;

  /**
   * The number of the last heartbeat round that this follower acknowledged without waiting for its
   * disk.
   */
  private long answeredRound;

  Follower(Peer peer, RoleTransitions become, Optional<PeerId> leader) {
    super(peer, become);
    this.leader = leader;
    this.reads = new FollowerReads(context, state, outbox, peer.applier(), peer.readReplies());
    this.installer = new SnapshotInstaller(context, state, outbox, peer.snapshots());
    this.pace = new ApplyPace(context, peer.applier());
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return withCommonRules(
        newReceiveBuilder()
            // Follow the leader.
            .onMessage(AppendEntries.class, stay(this::onAppendEntries))
            .onMessage(InstallSnapshot.class, stay(this::onInstallSnapshot))
            .onMessage(
                SnapshotProgress.Received.class, betweenBatches(this::onSnapshotReceiveResult))
            .onMessage(SnapshotProgress.ReceiveResult.class, stay(this::onSnapshotReceiveResult))
            .onMessage(ReleaseLog.class, stay(this::onReleaseLog))
            .onMessage(ReadIndexReply.class, stay(reply -> reads.onReadIndexReply(reply, leader)))
            // Start an election when the election timer expires, or when the leader requests an
            // election.
            .onMessage(CheckElectionTimer.class, ifExpired(this::onElectionTimeout))
            .onMessage(TimeoutNow.class, this::onTimeoutNow));
  }

  /**
   * Starts the election timer, unless it is already running. A peer enters this role anew when it
   * adopts another peer's newer term. If that restarted the timer, a candidate that cannot win
   * could prevent all other peers from starting an election, by requesting votes in ever newer
   * terms.
   */
  @Override
  Role start() {
    if (!electionTimer.isRunning()) {
      electionTimer.restart();
    }
    become.publishRole();
    return this;
  }

  // Log replication (§5.3). The numbered comments follow the rules for AppendEntries in Figure 2.

  private void onAppendEntries(AppendEntries request) {
    appendEntries(request);
    reads.checkLag(request.from(), request.commitIndex());
  }

  private void appendEntries(AppendEntries request) {
    // 1. Role.onEnvelope has already rejected the request if it is from an older term (§5.1).
    //
    // Promise not to help elect another leader for the duration of the leader's lease, so that the
    // leader can answer reads without contacting a quorum (thesis §6.4.1). The duration is 0 unless
    // leases are enabled.
    peer.leasePromise().give(request.leaseNanos());
    heardFromLeader(request.from(), request.commitIndex());
    reads.onAppendEntries(request);
    if (features.forbids(Action.ACKNOWLEDGE)) {
      return;
    }
    // 2. The follower rejects the request unless its log contains the entry before the new ones.
    if (!state.log().contains(request.previous())) {
      reject(request.from(), rejection(request, request.round()));
      return;
    }
    if (!request.entries().isEmpty() && peer.snapshots().mustRejectEntries()) {
      rejectForMemory(request);
      return;
    }
    // 3. The follower deletes an entry that conflicts with a new entry, and all entries after it.
    // 4. The follower appends the entries that are not already in its log.
    state.appendFromLeader(request.previous(), request.entries());
    acknowledge(request);
    // 5. The follower advances its commit index to the leader's commit index, but not beyond the
    // entries of this request. Only these entries are known to match the leader's log; later
    // entries may come from an earlier leader. A committed entry is already on the disks of a
    // quorum, so the follower can apply it without waiting for its own disk.
    commitThrough(request.commitIndex().min(request.lastIndex()));
  }

  /**
   * Records the sender of a request as the current leader, and restarts the election timer (§5.2).
   */
  private void heardFromLeader(PeerId from, LogIndex leaderCommitIndex) {
    peer.leaderContact().heard(from);
    electionTimer.restart();
    if (leader.isEmpty()) {
      leader = Optional.of(from);
      become.publishRole();
    } else if (!leader.get().equals(from)) {
      throw twoLeaders(from);
    }
    peer.applyLoop().recordLeaderCommit(leaderCommitIndex);
  }

  /**
   * Reports to the leader how much of the log this follower has stored. The leader counts the reply
   * toward a quorum, so a reply never covers entries that are not durable (thesis §10.2.1). The
   * reply normally waits for the disk. The first request of a heartbeat round may also be answered
   * immediately, with a reply that covers only the entries that are already durable.
   */
  private void acknowledge(AppendEntries request) {
    var isFullyAnswered = answerHeartbeatRound(request);
    if (!isFullyAnswered) {
      outbox.sendWhenDurable(request.from(), acceptance(request, request.lastIndex()));
    }
  }

  /**
   * Answers the first request of each heartbeat round immediately, acknowledging only the entries
   * that are already durable. Otherwise the leader could not distinguish a follower with a slow
   * disk from a follower that is down. No such reply is sent while {@link #isTermAndPromiseDurable}
   * is false.
   *
   * @return true if a reply was sent that covers all entries of the request
   */
  private boolean answerHeartbeatRound(AppendEntries request) {
    if (request.round() <= answeredRound || !isTermAndPromiseDurable()) {
      return false;
    }
    answeredRound = request.round();
    var durable = request.lastIndex().min(peer.persistence().durableIndex());
    outbox.sendNow(request.from(), acceptance(request, durable));
    return durable.equals(request.lastIndex());
  }

  private AppendAccepted acceptance(AppendEntries request, LogIndex matched) {
    var version = peer.applier().supportedVersion();
    return new AppendAccepted(
        state.id(), state.term(), matched, request.round(), state.incarnation(), version);
  }

  private void reject(PeerId to, AppendRejected rejection) {
    if (isTermAndPromiseDurable()) {
      outbox.sendNow(to, rejection);
    } else {
      outbox.sendWhenDurable(to, rejection);
    }
  }

  /**
   * Returns true if the changes that every reply to the leader's {@code AppendEntries} must wait
   * for are durable. These are the peer's term and vote, the installation of a snapshot, and the
   * lease promise (the promise not to help elect another leader during the leader's lease). The
   * promise must be durable because even a rejection can renew the leader's lease, and the peer
   * must keep the promise after a restart.
   */
  private boolean isTermAndPromiseDurable() {
    return peer.persistence().isDurable(state.replyBarrier());
  }

  /**
   * Rejects entries for which this peer has no memory. The rejection specifies index 0, which every
   * log contains. The leader therefore does not treat the rejection as a log conflict, and later
   * sends the same entries again. The follower still advances its commit index over the entries
   * that it already has, so that it can apply them and free their memory with a snapshot.
   */
  private void rejectForMemory(AppendEntries request) {
    peer.snapshots().freeMemoryIfNeeded();
    reject(
        request.from(),
        new AppendRejected(
            state.id(),
            state.term(),
            LogIndex.ZERO,
            LogPosition.ORIGIN,
            request.round(),
            state.incarnation()));
    commitThrough(request.commitIndex().min(request.previous().index()));
  }

  // Elections (§5.2).

  /**
   * Starts an election, with a pre-vote first. A peer that must not campaign, such as a learner,
   * only forgets its leader, so that it no longer redirects clients to a peer that may be down.
   */
  private Role onElectionTimeout() {
    if (shouldCampaign() && !features.postponesElection()) {
      return become.preCandidate();
    }
    electionTimer.restart();
    return leader.isPresent() ? become.followerOf(Optional.empty()) : this;
  }

  /**
   * Returns true if this follower still has a leader and has heard from it recently, or if it is
   * still bound by a promise to respect a leader's lease. The follower then normally does not help
   * to elect another peer (thesis §4.2.3, §6.4.1).
   */
  @Override
  boolean mayHaveActiveLeader() {
    return leader.isPresent() && peer.leaderContact().isRecent() || super.mayHaveActiveLeader();
  }

  /**
   * Starts an election immediately, without a pre-vote, because the leader is transferring its
   * leadership to this peer (thesis §3.10). A peer that must not take over ignores the request.
   */
  private Role onTimeoutNow(TimeoutNow request) {
    // A peer that cannot apply a committed entry must not take over. The leader may be transferring
    // its leadership precisely because it cannot apply the same entry.
    return shouldCampaign() && peer.applyRetry().failedEntry().isEmpty()
        ? become.candidate(/* isTransfer= */ true)
        : this;
  }

  /**
   * Returns true if this peer has no leader, has no valid promise to respect a leader's lease, and
   * may start an election, but could not serve as the leader if it won, for example because its
   * state machine's code is outdated. Such a peer would only become an {@link InterimLeader}, which
   * replicates its log and then transfers the leadership to another peer.
   */
  boolean mayBeInterimLeader() {
    return leader.isEmpty() && !mayHaveActiveLeader() && mayCampaign() && !shouldCampaign();
  }

  // Snapshots (§7). SnapshotInstaller implements the rules of Figure 13.

  private void onInstallSnapshot(InstallSnapshot request) {
    heardFromLeader(request.from(), request.chunk().meta().position().index());
    if (!features.forbids(Action.ACKNOWLEDGE)) {
      installer.onInstallSnapshot(request);
    }
    reads.checkLag(request.from(), request.chunk().meta().position().index());
  }

  private void onSnapshotReceiveResult(SnapshotProgress.ReceiveResult result) {
    if (installer.onReceiveResult(result, leader)) {
      onStateChanged();
    }
  }

  private void onReleaseLog(ReleaseLog release) {
    peer.persistence().retain(PeerPersistence.Retain.unpinned(release.through()));
  }

  // Reads from a follower (thesis §6.4).

  @Override
  void onReadsThatNeedLeader(List<ReadRequest<?>> requests) {
    var canServe = leader.isPresent() && peer.applyRetry().failedEntry().isEmpty();
    super.onReadsThatNeedLeader(canServe ? reads.add(requests) : requests);
    if (reads.isPending() && pace.endDelay()) {
      super.applyCommitted();
    }
  }

  @Override
  void applyCommitted() {
    if (reads.isPending() || !pace.tryDelay()) {
      super.applyCommitted();
    }
  }

  @Override
  void onFlush() {
    reads.requestIndex(leader);
    super.onFlush();
  }

  @Override
  void onStateChanged() {
    reads.answerApplied();
    super.onStateChanged();
  }

  /**
   * Redirects the pending reads to the leader, because this peer's state cannot advance while an
   * entry fails to apply.
   */
  @Override
  void onApplyFailed() {
    reads.abandon(leader);
  }

  /**
   * Keeps the follower role, because a follower has no candidacy or leadership to give up. If the
   * group knows this peer under a different incarnation (for example, because the peer has returned
   * with an empty disk; see {@code PeerState}), the pending reads are redirected, because the peer
   * may never receive the entries that they are waiting for.
   */
  @Override
  Role withdraw() {
    if (state.hasIncarnationMismatch()) {
      reads.abandon(leader);
    }
    return this;
  }

  @Override
  void leave() {
    abandonRequests();
  }

  @Override
  void abandonRequests() {
    reads.abandon(Optional.empty());
  }

  @Override
  public RaftStatus.Role name() {
    return RaftStatus.Role.FOLLOWER;
  }

  @Override
  public Optional<PeerId> leader() {
    return leader;
  }

  @Override
  public Optional<SnapshotInstaller> snapshotInstaller() {
    return Optional.of(installer);
  }
}
