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
 * A peer's own view of its state at one moment. {@link PeerDiagnosis} derives the peer's problems
 * from these facts.
 *
 * @param leaderlessFor how long the peer has been without a known leader, or empty if it knows a
 *     leader
 * @param diskWaitingFor how long the current write has been waiting for the disk, or zero if no
 *     write is in progress
 * @param memory the peer's use of the memory budget that all peers of the actor system share
 * @param preparingToStop true if the peer is about to be stopped
 * @param votes the peers that have granted this peer a vote or pre-vote, or empty if this peer is
 *     neither a candidate nor a pre-candidate
 * @param incomingSnapshot the position of the leader's snapshot for which this peer is waiting, if
 *     there is one
 * @param leader the facts that only a leader has, or empty in the other roles
 * @param failures the problems that other components of the peer have detected, for example that an
 *     entry cannot be applied or that a snapshot has failed
 * @param otherGroups the peers of other groups that have recently sent messages to this peer, each
 *     mapped to the id of its group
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
   * Describes a follower whose state differs from the leader's state after both have applied the
   * same entries.
   *
   * @param equalAt the log index of the last comparison that found equal states, or {@link
   *     LogIndex#ZERO} if no comparison did
   * @param differentAt the log index of the first comparison after {@code equalAt} that found
   *     different states
   */
  public record Difference(PeerId follower, LogIndex equalAt, LogIndex differentAt) {}

  /**
   * A peer's use of the memory budget that all peers of the actor system share.
   *
   * @param used the number of bytes that the peer uses
   * @param max the peer's limit, in bytes
   */
  public record Memory(long used, long max) {}

  /**
   * The facts that are available only while a peer is the leader.
   *
   * @param silentFor how long each follower has been silent, which is normally the time since it
   *     last answered a new round of heartbeats
   * @param firstIndexOfTerm the index of the first entry of the leader's term
   * @param pendingCommands the number of commands to which the leader has not replied yet
   * @param successor the transfer target, or empty if no leadership transfer is in progress
   * @param stateDifferences the followers whose state differs from the leader's state after the
   *     same entries
   * @param fullVoters the voters whose full disks cause the leader to reject writes
   */
  public record LeaderFacts(
      SortedMap<PeerId, Duration> silentFor,
      LogIndex firstIndexOfTerm,
      int pendingCommands,
      Optional<PeerId> successor,
      List<Difference> stateDifferences,
      SortedSet<PeerId> fullVoters) {}
}
