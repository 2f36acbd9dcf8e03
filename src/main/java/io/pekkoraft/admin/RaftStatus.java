package io.pekkoraft.admin;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * The status of one peer (a member of a Raft group), as the peer itself sees it. The status
 * contains the Raft state from Figure 2 of the Raft paper, and information about the peer's health.
 */
@ApiMayChange
@DoNotInherit
public interface RaftStatus {
  /** The id of the peer that this status describes. */
  PeerId id();

  /** The name of the peer's group. */
  String group();

  /** The peer's role in the current {@link #term}. */
  Role role();

  /** The latest term that the peer has seen. */
  Term term();

  /** The leader of the current {@link #term}, or empty if no leader is known to the peer. */
  Optional<PeerId> leader();

  /**
   * The candidate for which the peer voted in the current {@link #term}, or empty if the peer has
   * not voted in that term.
   */
  Optional<PeerId> votedFor();

  /** The index of the last entry that the peer knows to be committed. */
  LogIndex commitIndex();

  /** The index of the last entry that the peer's state machine has applied. */
  LogIndex lastApplied();

  /**
   * The index of the first entry in the peer's log, or {@link #lastIndex} + 1 if the log is empty.
   */
  LogIndex firstIndex();

  /** The index of the last entry in the peer's log. The entry is not necessarily committed. */
  LogIndex lastIndex();

  /** The replication progress of each follower. The map is empty unless this peer is the leader. */
  SortedMap<PeerId, FollowerStatus> followers();

  /**
   * The latest configuration (group membership) that this peer has. Its version is the log index
   * from which it applies, so the configuration is committed if its version is not greater than
   * {@link #commitIndex}.
   */
  VersionedConfiguration configuration();

  /**
   * True if this peer has learned that the group has recorded a different {@link Incarnation} for
   * it, because the peer has lost its disk or was started with another data directory. Such a peer
   * neither votes nor becomes leader.
   */
  boolean incarnationMismatch();

  /**
   * The index that the peer must have applied to count as caught up. The target is not simply the
   * leader's latest commit index, because in a busy group even a healthy follower is usually a few
   * entries behind.
   *
   * <p>The target starts at the first commit index that a leader announces after the peer starts.
   * It moves to a newly announced commit index only if the peer is more than 10,000 entries behind,
   * or if its disk is full. A peer with a full disk normally receives no further entries, so it
   * must not count as caught up while it is behind.
   *
   * <p>While the peer receives a snapshot from its leader, the target is at least the index of that
   * snapshot. Until the peer knows that an entry of the current term is committed, it does not know
   * the group's commit index (§8), so the target is at least {@link #lastIndex}.
   */
  LogIndex catchUpTarget();

  /**
   * The id of the peer's group, or {@link GroupId#NONE} if the peer does not belong to a group yet
   * or is still {@linkplain Role#RECOVERING recovering}.
   */
  GroupId groupId();

  /**
   * The reason why the peer has not joined a group yet, or why it disagrees with other peers about
   * which group it belongs to, and what to do about it. The result is empty if there is no such
   * problem. It may also be empty if the peer only receives messages from another group with the
   * same name. The text is meant to follow the peer's name, so it starts with a verb, as in
   * "belongs to group ...".
   */
  Optional<String> groupProblem();

  /**
   * True if a write of the peer's term, vote or log has been pending for longer than {@code
   * pekko-raft.leadership.disk-timeout}.
   */
  boolean diskStalled();

  /**
   * A description of the data that the peer has lost or may have lost, and of what is needed to
   * repair the peer. In a repair, the leader sends the lost data again. The result is empty if the
   * peer has found no sign of a loss, or has been repaired.
   */
  Optional<String> dataLoss();

  /** The term of the entry at {@link #lastIndex}. */
  Term lastTerm();

  /**
   * True if the peer may have lost the most recent writes of its term, its vote or its log (see
   * {@link #dataLoss}). Such a peer does not vote until the leader has repaired it.
   */
  boolean incomplete();

  /**
   * True if the peer belongs to the event store and the free space on its disk has fallen below
   * {@code pekko-raft.event-store.min-free-space}. Such a peer normally receives no log entries as
   * long as a quorum of the group has enough free space.
   */
  boolean diskFull();

  /**
   * The fraction, from 0 to 1, that the peer has received of its leader's snapshot, or of the
   * database files that it is copying from another replica. The result is 0 if no such transfer is
   * in progress.
   */
  double snapshotProgress();

  /**
   * The size in bytes of the snapshot from which the peer would restart, or 0 if the peer has no
   * snapshot. The snapshot of an event store replica is always small, because the events are stored
   * in RocksDB.
   */
  long snapshotBytes();

  /**
   * The number of timers (commands to be applied at a later time) that the state machine has
   * started and that have neither fired nor been canceled.
   */
  int pendingTimers();

  /**
   * The {@linkplain StateMachine#version() state machine version} that is in effect at {@link
   * #lastApplied}.
   */
  int machineVersion();

  /**
   * The {@linkplain StateMachine#version() version} that this peer's own state machine declares. A
   * version takes effect when all members of the group support it. While the peer is recovering or
   * joining, the result is the placeholder 1.
   */
  int supportedMachineVersion();

  /** Whether this peer votes in its own {@link #configuration}. */
  default boolean isVoter() {
    return configuration().configuration().isVoter(id());
  }

  /** Whether this peer receives the log without voting. */
  default boolean isLearner() {
    return configuration().configuration().isLearner(id());
  }

  /** Whether this peer belongs to the group, as a voter or learner. */
  default boolean isMember() {
    return configuration().configuration().contains(id());
  }

  /** Whether this peer has applied its log through {@link #catchUpTarget}. */
  default boolean hasCaughtUp() {
    return lastApplied().isAtLeast(catchUpTarget());
  }

  /**
   * True if this peer acts as the leader. Another peer may already be the leader of a later term.
   */
  default boolean isLeader() {
    return role() == Role.LEADER;
  }

  /** The role of a peer. */
  enum Role {
    /**
     * The peer is reading its stored Raft state, and does not take part in the group yet. In this
     * role, the status contains placeholders for the stored state, such as term 0, no vote and an
     * empty log.
     */
    RECOVERING,
    /**
     * The peer does not belong to a group yet. It is bootstrapping a group with the other founding
     * members, or waiting for a leader to add it.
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

  /** The progress of a follower, as its leader sees it. */
  @DoNotInherit
  interface FollowerStatus {
    /** The last index up to which the follower's log is known to be identical to the leader's. */
    LogIndex matchIndex();

    /** The index of the next entry to send. */
    LogIndex nextIndex();

    /** The mode in which the leader currently replicates to the follower. */
    State state();

    /** The modes in which a leader replicates to a follower. */
    enum State {
      /**
       * The leader sends one message at a time, until it has found the last index at which the
       * follower's log matches its own.
       */
      PROBE,
      /**
       * The leader sends entries without waiting for each response, up to the limit on data in
       * flight.
       */
      REPLICATE,
      /**
       * The leader sends a snapshot, because it has discarded entries that the follower needs (§7).
       */
      SNAPSHOT
    }
  }
}
