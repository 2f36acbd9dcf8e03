package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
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
import java.util.Optional;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Accepts entries from the current leader (§5.3), and starts an election when its election timer
 * expires (§5.2). Like every role, a follower answers candidates by the rules in {@link Role}.
 */
final class Follower extends Role {
  private final FollowerReads reads;
  private final SnapshotInstaller installer;
  private Optional<PeerId> leader;

  /** The last heartbeat round that this follower has answered without waiting for its disk. */
  private long answeredRound;

  Follower(Peer peer, RoleTransitions become, Optional<PeerId> leader) {
    super(peer, become);
    this.leader = leader;
    this.reads = new FollowerReads(context, state, outbox, peer.applier(), peer.readReplies());
    this.installer = new SnapshotInstaller(context, state, outbox, peer.snapshots());
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return withCommonRules(
        newReceiveBuilder()
            // Follow the leader.
            .onMessage(AppendEntries.class, stay(this::onAppendEntries))
            .onMessage(InstallSnapshot.class, stay(this::onInstallSnapshot))
            .onMessage(SnapshotProgress.ReceiveResult.class, stay(this::onSnapshotReceiveResult))
            .onMessage(ReleaseLog.class, stay(this::onReleaseLog))
            .onMessage(ReadIndexReply.class, stay(reply -> reads.onReadIndexReply(reply, leader)))
            // Start an election when the leader is silent, or asks for one.
            .onMessage(CheckElectionTimer.class, ifExpired(this::onElectionTimeout))
            .onMessage(TimeoutNow.class, this::onTimeoutNow));
  }

  /**
   * Leaves a running election timer alone. Otherwise a candidate that cannot win could keep all
   * other peers from starting an election, by sending ever newer terms.
   */
  @Override
  Role start() {
    if (!electionTimer.isRunning()) {
      electionTimer.restart();
    }
    become.publishRole();
    return this;
  }

  // Log replication (§5.3). The numbers are those of the rules for AppendEntries in Figure 2.

  private void onAppendEntries(AppendEntries request) {
    // 1. Role.onEnvelope has already rejected the request if it is from an older term (§5.1).
    // For reads without a quorum round, the follower promises to elect no other leader for a
    // while (thesis §6.4.1). The duration is 0 unless such leases are switched on.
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
    // 3. It deletes an entry that conflicts with a new one, and all entries after that entry.
    // 4. It appends the entries that its log lacks.
    state.appendFromLeader(request.previous(), request.entries());
    acknowledge(request);
    // 5. Its commit index follows the leader's, but not beyond the entries of this request. Only
    // these are known to match the leader's log; later ones may come from an earlier leader.
    // A committed entry is on a quorum of disks, so applying it need not wait for this peer's disk.
    commitThrough(request.commitIndex().min(request.lastIndex()));
  }

  /** Follows the sender of a request, and restarts the election timer (§5.2). */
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
   * Tells the leader how much of its log this follower has stored. The leader counts the reply
   * towards a quorum, so a reply never covers entries that are not durable (thesis §10.2.1). The
   * reply normally waits for the disk. The first request of a heartbeat round can also get an
   * earlier reply, which covers only the entries that are durable already.
   */
  private void acknowledge(AppendEntries request) {
    var isFullyAnswered = answerHeartbeatRound(request);
    if (!isFullyAnswered) {
      outbox.sendWhenDurable(request.from(), acceptance(request, request.lastIndex()));
    }
  }

  /**
   * Answers the first request of each heartbeat round at once, with only the entries that are
   * already durable. Otherwise a slow disk would look to the leader like a follower that is down.
   *
   * @return whether a reply was sent that covers all entries of the request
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

  /** Any reply renews the leader's lease, so it relies on the term and on the lease promise. */
  private boolean isTermAndPromiseDurable() {
    return peer.persistence().isDurable(state.replyBarrier());
  }

  /**
   * Rejects entries for which this peer has no memory. The rejection names index 0, which every log
   * contains, so the leader sees no conflict and sends the same entries again. The follower still
   * commits the entries that it has, so that a snapshot can free their memory.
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
    if (shouldCampaign()) {
      return become.preCandidate();
    }
    electionTimer.restart();
    return leader.isPresent() ? become.followerOf(Optional.empty()) : this;
  }

  /** A follower that has heard from its leader recently helps no other peer (thesis §4.2.3). */
  @Override
  boolean mayHaveActiveLeader() {
    return leader.isPresent() && peer.leaderContact().isRecent() || super.mayHaveActiveLeader();
  }

  /** Starts an election at once, because the leader transfers its leadership (thesis §3.10). */
  private Role onTimeoutNow(TimeoutNow request) {
    // A peer that cannot apply a committed entry must not take over. The leader may transfer
    // leadership because it cannot apply the entry either.
    return shouldCampaign() && peer.applyRetry().failedEntry().isEmpty()
        ? become.candidate(/* isTransfer= */ true)
        : this;
  }

  /** Returns whether this peer could be elected now, but only as an {@link InterimLeader}. */
  boolean mayBeInterimLeader() {
    return leader.isEmpty() && !mayHaveActiveLeader() && mayCampaign() && !shouldCampaign();
  }

  // Snapshots (§7). SnapshotInstaller has the rules of Figure 13.

  private void onInstallSnapshot(InstallSnapshot request) {
    heardFromLeader(request.from(), request.chunk().meta().position().index());
    if (!features.forbids(Action.ACKNOWLEDGE)) {
      installer.onInstallSnapshot(request);
    }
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
  void onReadThatNeedsLeader(ReadRequest<?> request) {
    if (leader.isPresent()
        && reads.canServe(request)
        && peer.applyRetry().failedEntry().isEmpty()) {
      reads.add(request);
    } else {
      redirect(request);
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

  /** Redirects the waiting reads to the leader, because this peer's state does not advance. */
  @Override
  void onApplyFailed() {
    reads.abandon(leader);
  }

  /** A follower has no candidacy to give up, but it may receive no more entries for its reads. */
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
