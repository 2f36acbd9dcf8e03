package io.pekkoraft.internal.core.raft.rules.diagnosis;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;

/**
 * The facts that a peer knows about itself at one moment; the input of {@link PeerDiagnosis}.
 *
 * @param leaderlessFor the duration for which the peer has known no leader; empty if it knows one
 * @param diskWaitingFor how long the current write has been waiting for the disk; zero if no write
 *     is in progress
 * @param memory the memory budget that all peers of the actor system share
 * @param preparingToStop whether the peer is about to be stopped
 * @param votes the peers that have granted a vote or pre-vote; empty if the peer is neither a
 *     candidate nor a pre-candidate
 * @param incomingSnapshot the position of the snapshot that the leader is sending to this peer
 * @param leader the facts that only a leader knows; empty for other roles
 * @param failures the problems of an entry that cannot be applied, and of failed snapshots, timers
 *     and leader's actors
 * @param otherGroups the peers of other groups that have recently sent messages to this peer, each
 *     with the id of its group
 */
public record PeerFacts(
    RaftStatus status,
    Optional<Duration> leaderlessFor,
    Duration diskWaitingFor,
    Memory memory,
    boolean preparingToStop,
    Optional<SortedSet<PeerId>> votes,
    Optional<LogPosition> incomingSnapshot,
    Optional<LeaderFacts> leader,
    List<Problem> failures,
    SortedMap<PeerId, GroupId> otherGroups) {

  /**
   * A follower whose state differs from the leader's after the same entry.
   *
   * @param equalAt the index of the last comparison with equal states; {@link LogIndex#ZERO} if
   *     there was none
   * @param differentAt the index of the first comparison after {@code equalAt} that found different
   *     states
   */
  public record Difference(PeerId follower, LogIndex equalAt, LogIndex differentAt) {}

  /** The bytes of the memory budget that the peer holds, and its limit. */
  public record Memory(long used, long max) {}

  /**
   * The facts that only a leader knows.
   *
   * @param silentFor the time since the last reply of each follower
   * @param firstIndexOfTerm the index of the first entry of the leader's term
   * @param pendingCommands the number of commands without a reply
   * @param successor the peer to which leadership is being transferred
   * @param stateDifferences the followers whose state differs from the leader's after the same
   *     entries
   * @param fullVoters the voters because of whose disks writes are refused
   */
  public record LeaderFacts(
      SortedMap<PeerId, Duration> silentFor,
      LogIndex firstIndexOfTerm,
      int pendingCommands,
      Optional<PeerId> successor,
      List<Difference> stateDifferences,
      SortedSet<PeerId> fullVoters) {}
}
