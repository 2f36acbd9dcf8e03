package io.pekkoraft.admin;

import static io.pekkoraft.internal.common.util.Records.with;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.pekko.annotation.InternalApi;

/**
 * The status of one peer, as the peer itself sees it. New versions may add record components, so an
 * application's tests should create a status with {@link #recovering} and the {@code with} methods,
 * not with the constructor.
 *
 * @param firstIndex the index of the first entry in the peer's log; {@code lastIndex} + 1 when the
 *     log is empty
 * @param followers the progress of each follower; empty unless this peer leads
 * @param configuration the latest configuration that this peer knows; it is committed if its
 *     version is not after {@code commitIndex}
 * @param incarnationMismatch whether the group has recorded a different incarnation for this peer.
 *     Such a peer neither votes nor leads
 * @param quiescent whether the group is idle, so that its leader sends heartbeats only every {@code
 *     pekko-raft.quiescence.heartbeat-interval}
 * @param catchUpTarget the index that the peer must have applied to count as caught up. It is the
 *     first commit index that a leader announces after the peer starts. It is raised when the peer
 *     falls behind by more than {@code pekko-raft.monitoring.lag-threshold} entries
 * @param groupId identifies the group independently of its name; {@link GroupId#NONE} if the peer
 *     does not belong to a group yet
 * @param groupProblem why the peer could not form or join a group with the other peers it was
 *     started with, and what to do about it. The text continues a sentence that begins with the
 *     peer's name. Empty if there is no problem
 * @param diskStalled whether a write has been waiting for longer than {@code
 *     pekko-raft.leadership.disk-timeout}
 * @param dataLoss which data the peer has lost, and what its repair needs; empty if the peer has
 *     lost nothing or is repaired
 * @param lastTerm the term of the entry at {@code lastIndex}
 * @param incomplete whether {@code dataLoss} concerns the journal, so that the peer does not vote
 * @param diskFull whether the peer stores events on a disk with less free space than {@code
 *     pekko-raft.event-store.min-free-space}. It gets no entries while a quorum has room
 * @param snapshotProgress how much the peer has received of the snapshot or copy that its leader is
 *     sending, from 0 to 1; 0 if there is none. For a copy, this is an estimate
 */
public record RaftStatus(
    PeerId id,
    String group,
    Role role,
    Term term,
    Optional<PeerId> leader,
    Optional<PeerId> votedFor,
    LogIndex commitIndex,
    LogIndex lastApplied,
    LogIndex firstIndex,
    LogIndex lastIndex,
    SortedMap<PeerId, FollowerStatus> followers,
    VersionedConfiguration configuration,
    boolean incarnationMismatch,
    boolean quiescent,
    LogIndex catchUpTarget,
    GroupId groupId,
    Optional<String> groupProblem,
    boolean diskStalled,
    Optional<String> dataLoss,
    Term lastTerm,
    boolean incomplete,
    boolean diskFull,
    double snapshotProgress) {
  @InternalApi
  public RaftStatus {}

  /** The role of a peer. */
  public enum Role {
    /** The peer is recovering from its journal and does not take part in the group yet. */
    RECOVERING,
    /**
     * The peer does not belong to a group yet. It is forming a group with the other founders, or
     * waiting for a leader to add it.
     */
    JOINING,
    FOLLOWER,
    /**
     * The peer is asking the other voters whether it could win an election (pre-vote, thesis §9.6).
     */
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER
  }

  /**
   * The progress of a follower, as its leader sees it (Figure 2 of the Raft paper).
   *
   * @param matchIndex the last index up to which the follower's log is known to be identical to the
   *     leader's
   * @param nextIndex the index of the next entry to send
   */
  public record FollowerStatus(LogIndex matchIndex, LogIndex nextIndex, State state) {
    /** How the leader replicates to the follower. */
    public enum State {
      /**
       * The leader sends one message at a time, until it has found the last index at which the
       * follower's log matches its own.
       */
      PROBE,
      /** The leader sends entries as fast as the in-flight window allows. */
      REPLICATE,
      /**
       * The leader sends a snapshot, because it has discarded entries that the follower needs (§7).
       */
      SNAPSHOT
    }
  }

  /** The status of a peer that has not read its journal yet. */
  public static RaftStatus recovering(PeerId id, String group) {
    return new RaftStatus(
        id,
        group,
        Role.RECOVERING,
        Term.ZERO,
        Optional.empty(),
        Optional.empty(),
        LogIndex.ZERO,
        LogIndex.ZERO,
        LogIndex.of(1),
        LogIndex.ZERO,
        Collections.emptySortedMap(),
        VersionedConfiguration.initial(Configuration.NONE),
        false,
        false,
        LogIndex.ZERO,
        GroupId.NONE,
        Optional.empty(),
        false,
        Optional.empty(),
        Term.ZERO,
        false,
        false,
        0);
  }

  public boolean isVoter() {
    return configuration.configuration().isVoter(id);
  }

  public boolean isLearner() {
    return configuration.configuration().isLearner(id);
  }

  /** Whether this peer belongs to the group, as a voter or learner. */
  public boolean isMember() {
    return configuration.configuration().contains(id);
  }

  /** Whether this peer has applied its log through {@link #catchUpTarget}. */
  public boolean hasCaughtUp() {
    return lastApplied.isAtLeast(catchUpTarget);
  }

  public boolean isLeader() {
    return role == Role.LEADER;
  }

  public RaftStatus withRole(Role role) {
    return with(this, "role", role);
  }

  public RaftStatus withTerm(Term term) {
    return with(this, "term", term);
  }

  public RaftStatus withLeader(Optional<PeerId> leader) {
    return with(this, "leader", leader);
  }

  public RaftStatus withVotedFor(Optional<PeerId> votedFor) {
    return with(this, "votedFor", votedFor);
  }

  public RaftStatus withCommitIndex(LogIndex commitIndex) {
    return with(this, "commitIndex", commitIndex);
  }

  public RaftStatus withLastApplied(LogIndex lastApplied) {
    return with(this, "lastApplied", lastApplied);
  }

  public RaftStatus withFirstIndex(LogIndex firstIndex) {
    return with(this, "firstIndex", firstIndex);
  }

  public RaftStatus withLastIndex(LogIndex lastIndex) {
    return with(this, "lastIndex", lastIndex);
  }

  public RaftStatus withFollowers(SortedMap<PeerId, FollowerStatus> followers) {
    return with(this, "followers", followers);
  }

  public RaftStatus withConfiguration(VersionedConfiguration configuration) {
    return with(this, "configuration", configuration);
  }

  public RaftStatus withIncarnationMismatch(boolean incarnationMismatch) {
    return with(this, "incarnationMismatch", incarnationMismatch);
  }

  public RaftStatus withQuiescent(boolean quiescent) {
    return with(this, "quiescent", quiescent);
  }

  public RaftStatus withCatchUpTarget(LogIndex catchUpTarget) {
    return with(this, "catchUpTarget", catchUpTarget);
  }

  public RaftStatus withGroupId(GroupId groupId) {
    return with(this, "groupId", groupId);
  }

  public RaftStatus withGroupProblem(Optional<String> groupProblem) {
    return with(this, "groupProblem", groupProblem);
  }

  public RaftStatus withDiskStalled(boolean diskStalled) {
    return with(this, "diskStalled", diskStalled);
  }

  public RaftStatus withDataLoss(Optional<String> dataLoss) {
    return with(this, "dataLoss", dataLoss);
  }

  public RaftStatus withLastTerm(Term lastTerm) {
    return with(this, "lastTerm", lastTerm);
  }

  public RaftStatus withIncomplete(boolean incomplete) {
    return with(this, "incomplete", incomplete);
  }

  public RaftStatus withDiskFull(boolean diskFull) {
    return with(this, "diskFull", diskFull);
  }

  public RaftStatus withSnapshotProgress(double snapshotProgress) {
    return with(this, "snapshotProgress", snapshotProgress);
  }
}
