package io.pekkoraft.internal.core.common.values;

import static io.pekkoraft.internal.core.common.util.RecordReflection.with;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;

public record RaftStatusValue(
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
    LogIndex catchUpTarget,
    GroupId groupId,
    Optional<String> groupProblem,
    boolean diskStalled,
    Optional<String> dataLoss,
    Term lastTerm,
    boolean incomplete,
    boolean diskFull,
    double snapshotProgress,
    long snapshotBytes,
    int pendingTimers,
    int machineVersion,
    int supportedMachineVersion,
    LogIndex lastChanged)
    implements RaftStatus {

  public record FollowerValue(LogIndex matchIndex, LogIndex nextIndex, FollowerStatus.State state)
      implements FollowerStatus {}

  /** Returns the status of a peer that has not read its stored Raft state yet. */
  public static RaftStatusValue recovering(PeerId id, String group) {
    return withoutLog(id, group, Role.RECOVERING, false, Optional.empty());
  }

  /** Returns the status of a peer that belongs to no group yet, for the reason {@code problem}. */
  public static RaftStatusValue joining(
      PeerId id, String group, boolean incarnationMismatch, String problem) {
    return withoutLog(id, group, Role.JOINING, incarnationMismatch, Optional.of(problem));
  }

  private static RaftStatusValue withoutLog(
      PeerId id, String group, Role role, boolean incarnationMismatch, Optional<String> problem) {
    return new RaftStatusValue(
        id,
        group,
        role,
        Term.ZERO,
        Optional.empty(),
        Optional.empty(),
        LogIndex.ZERO,
        LogIndex.ZERO,
        LogIndex.of(1),
        LogIndex.ZERO,
        Collections.emptySortedMap(),
        VersionedConfiguration.initial(Configuration.NONE),
        incarnationMismatch,
        LogIndex.ZERO,
        GroupId.NONE,
        problem,
        false,
        Optional.empty(),
        Term.ZERO,
        false,
        false,
        0,
        0,
        0,
        1,
        1,
        LogIndex.ZERO);
  }

  public RaftStatusValue withRole(Role role) {
    return with(this, "role", role);
  }

  public RaftStatusValue withTerm(Term term) {
    return with(this, "term", term);
  }

  public RaftStatusValue withLeader(Optional<PeerId> leader) {
    return with(this, "leader", leader);
  }

  public RaftStatusValue withVotedFor(Optional<PeerId> votedFor) {
    return with(this, "votedFor", votedFor);
  }

  public RaftStatusValue withCommitIndex(LogIndex commitIndex) {
    return with(this, "commitIndex", commitIndex);
  }

  public RaftStatusValue withLastApplied(LogIndex lastApplied) {
    return with(this, "lastApplied", lastApplied);
  }

  /**
   * Returns the number of entries that a follower has not acknowledged to its leader.
   *
   * <p>The match index is 0 until the follower has acknowledged some part of the log during the
   * leader's term, for example while the follower's node is down. In that case the result is the
   * number of entries in the leader's log. The leader's last index alone could be far too large,
   * because a log need not start at index 1. For example, a group that is restored from a backup
   * may start at an index in the trillions; see {@code NewStart}.
   */
  public static long lagOf(FollowerStatus follower, RaftStatus leader) {
    var match = follower.matchIndex().value();
    return leader.lastIndex().value() - (match > 0 ? match : leader.firstIndex().value() - 1);
  }

  public RaftStatusValue withFirstIndex(LogIndex firstIndex) {
    return with(this, "firstIndex", firstIndex);
  }

  public RaftStatusValue withLastIndex(LogIndex lastIndex) {
    return with(this, "lastIndex", lastIndex);
  }

  public RaftStatusValue withFollowers(SortedMap<PeerId, FollowerStatus> followers) {
    return with(this, "followers", followers);
  }

  public RaftStatusValue withConfiguration(VersionedConfiguration configuration) {
    return with(this, "configuration", configuration);
  }

  public RaftStatusValue withIncarnationMismatch(boolean incarnationMismatch) {
    return with(this, "incarnationMismatch", incarnationMismatch);
  }

  public RaftStatusValue withCatchUpTarget(LogIndex catchUpTarget) {
    return with(this, "catchUpTarget", catchUpTarget);
  }

  public RaftStatusValue withGroupId(GroupId groupId) {
    return with(this, "groupId", groupId);
  }

  public RaftStatusValue withGroupProblem(Optional<String> groupProblem) {
    return with(this, "groupProblem", groupProblem);
  }

  public RaftStatusValue withDiskStalled(boolean diskStalled) {
    return with(this, "diskStalled", diskStalled);
  }

  public RaftStatusValue withDataLoss(Optional<String> dataLoss) {
    return with(this, "dataLoss", dataLoss);
  }

  public RaftStatusValue withLastTerm(Term lastTerm) {
    return with(this, "lastTerm", lastTerm);
  }

  public RaftStatusValue withIncomplete(boolean incomplete) {
    return with(this, "incomplete", incomplete);
  }

  public RaftStatusValue withDiskFull(boolean diskFull) {
    return with(this, "diskFull", diskFull);
  }

  public RaftStatusValue withSnapshotProgress(double snapshotProgress) {
    return with(this, "snapshotProgress", snapshotProgress);
  }

  public RaftStatusValue withLastChanged(LogIndex lastChanged) {
    return with(this, "lastChanged", lastChanged);
  }

  public RaftStatusValue withPendingTimers(int pendingTimers) {
    return with(this, "pendingTimers", pendingTimers);
  }
}
