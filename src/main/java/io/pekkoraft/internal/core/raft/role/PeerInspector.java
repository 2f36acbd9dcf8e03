package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.raft.feature.PeerFeatures;
import io.pekkoraft.internal.core.raft.feature.timer.FailedTimers;
import io.pekkoraft.internal.core.raft.follower.SnapshotInstaller;
import io.pekkoraft.internal.core.raft.identity.OtherGroupDetector;
import io.pekkoraft.internal.core.raft.leader.LeaderParts;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerDetails;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerDiagnosis;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Builds the reports on a peer's current state with which the peer answers monitoring requests: its
 * status, its details (the status together with the last log entries), and an explanation of its
 * problems, which {@code PeerDiagnosis} derives from the facts that are collected here.
 */
record PeerInspector(
    Peer peer,
    PeerState state,
    PeerFeatures features,
    OtherGroupDetector otherGroups,
    RoleEvents events,
    Supplier<RoleStatus> currentRole) {
  RaftStatus status() {
    var role = currentRole.get();
    var log = state.log();
    return new RaftStatusValue(
        state.id(),
        state.group(),
        role.name(),
        state.term(),
        role.leader(),
        state.termAndVote().votedFor(),
        log.committed(),
        peer.applier().lastApplied(),
        log.firstIndex(),
        log.lastIndex(),
        Collections.unmodifiableSortedMap(role.followers()),
        state.membership().latest(),
        state.hasIncarnationMismatch(),
        catchUpTarget(),
        state.groupId(),
        otherGroups.problem(),
        features.diskStall().isStalled(),
        features.dataLoss().description(),
        log.last().term(),
        features.dataLoss().isIncomplete(),
        peer.context().isDiskFull(),
        role.snapshotInstaller().map(SnapshotInstaller::progress).orElse(0.0),
        peer.snapshots().sizeInEffect(),
        peer.applier().runtime().timers().size(),
        peer.applier().runtime().version(),
        peer.applier().supportedVersion(),
        peer.applier().lastChanged());
  }

  /**
   * Returns the index that this peer must apply before its status reports it as caught up. If the
   * peer is receiving a snapshot that it still needs, the result is at least the snapshot's index.
   * The reason is that a peer that lacks even a few of the snapshot's entries cannot help to commit
   * new entries until the snapshot is installed.
   */
  private LogIndex catchUpTarget() {
    var ofSnapshot = incomingSnapshot().map(LogPosition::index).orElse(LogIndex.ZERO);
    return peer.applyLoop().catchUpTarget().max(ofSnapshot);
  }

  /**
   * Returns the peer's details, with at most {@code maxEntries} entries from the end of its log.
   */
  PeerDetails details(int maxEntries) {
    var log = state.log();
    var last = log.lastIndex().value();
    var first = Math.max(log.firstIndex().value(), last - maxEntries + 1);
    var tail = LongStream.rangeClosed(first, last).mapToObj(LogIndex::of).map(log::entry).toList();
    return new PeerDetails(
        status(),
        peer.electionTimer().countdown(),
        peer.snapshots().inEffect().map(SnapshotMeta::position),
        LogIndex.of(first),
        tail,
        peer.persistence().durableIndex());
  }

  Explanation explanation() {
    return PeerDiagnosis.about(facts(), peer.context().settings());
  }

  private Optional<LogPosition> incomingSnapshot() {
    return currentRole.get().snapshotInstaller().flatMap(SnapshotInstaller::receiving);
  }

  static PeerFacts.LeaderFacts leaderFacts(
      LeaderParts parts, PeerFeatures.LeaderFeatures features) {
    return new PeerFacts.LeaderFacts(
        parts.replicator().followers().silence(),
        parts.replicator().firstOwnIndex(),
        parts.commands().pendingCount(),
        parts.transfer().successor(),
        features.digests().differences(),
        features.fullDisks().blockingWrites());
  }

  private PeerFacts facts() {
    var role = currentRole.get();
    return new PeerFacts(
        status(),
        events.leaderlessFor(),
        peer.persistence().writingFor(),
        new PeerFacts.Memory(
            peer.context().memory().usedBytes(),
            role.name() == RaftStatus.Role.LEADER
                ? peer.snapshots().leaderMemoryLimit()
                : peer.snapshots().followerMemoryLimit()),
        peer.isPreparingToStop(),
        role.votes(),
        incomingSnapshot(),
        role.leaderFacts(),
        failures(),
        otherGroups.recentSenders());
  }

  private List<Problem> failures() {
    var failures = new ArrayList<Problem>();
    features.quarantine().problem().ifPresent(failures::add);
    peer.applyRetry().problem().ifPresent(failures::add);
    peer.stateFault().problem().ifPresent(failures::add);
    peer.applier().mutations().problem().ifPresent(failures::add);
    peer.snapshots().failure().ifPresent(failures::add);
    peer.snapshots().sizeWarning().ifPresent(failures::add);
    features.polls().problem().ifPresent(failures::add);
    failures.addAll(features.leaderActorFailures().problems());
    failures.addAll(features.slowHandlers().problems());
    features.backlog().problem().ifPresent(failures::add);
    // A timer is a command that the state machine has scheduled for later. When it fires, every
    // peer applies the command, which may fail. Only the leader reports such failures, because all
    // peers would normally report the same ones.
    if (currentRole.get().name() == RaftStatus.Role.LEADER) {
      failures.addAll(FailedTimers.problemsOf(peer.applier().runtime().timers().failures()));
    }
    currentRole.get().pendingUpgrade().ifPresent(failures::add);
    return failures;
  }
}
