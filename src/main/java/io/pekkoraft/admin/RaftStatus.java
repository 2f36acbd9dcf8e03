package io.pekkoraft.admin;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/** The status of one peer, as the peer itself sees it (Figure 2 of the Raft paper). */
@ApiMayChange
@DoNotInherit
public interface RaftStatus {
  /** The peer that reports. */
  PeerId id();

  /** The name of its group. */
  String group();

  /** Its role in {@link #term}. */
  Role role();

  /** The latest term that the peer has seen. */
  Term term();

  /** The leader of that term; empty if the peer knows none. */
  Optional<PeerId> leader();

  /** The candidate that got the peer's vote in that term; empty if it has not voted. */
  Optional<PeerId> votedFor();

  /** The last entry that the peer knows to be committed. */
  LogIndex commitIndex();

  /** The last entry that its state machine has applied. */
  LogIndex lastApplied();

  /** The first entry in the peer's log; {@link #lastIndex} + 1 when the log is empty. */
  LogIndex firstIndex();

  /** The last entry in the peer's log, which may not be committed. */
  LogIndex lastIndex();

  /** The progress of each follower; empty unless this peer leads. */
  SortedMap<PeerId, FollowerStatus> followers();

  /**
   * The latest configuration that this peer knows. It is committed if its version is not after
   * {@link #commitIndex}.
   */
  VersionedConfiguration configuration();

  /**
   * Whether the group has recorded a different incarnation for this peer. Such a peer neither votes
   * nor leads.
   */
  boolean incarnationMismatch();

  /**
   * The index that the peer must have applied to count as caught up. It is the first commit index
   * that a leader announces after the peer starts. It is raised when the peer falls behind by more
   * than 10 000 entries, and while it waits for its leader's snapshot.
   */
  LogIndex catchUpTarget();

  /** The id of the group; {@link GroupId#NONE} if the peer belongs to none yet. */
  GroupId groupId();

  /**
   * Why the peer could not form or join a group with the other peers it was started with, and what
   * to do about it; empty if there is no problem. The text continues a sentence that begins with
   * the peer's name.
   */
  Optional<String> groupProblem();

  /**
   * Whether a write has been waiting for longer than {@code pekko-raft.leadership.disk-timeout}.
   */
  boolean diskStalled();

  /**
   * Which data the peer has lost, and what its repair needs; empty if it has lost nothing or is
   * repaired.
   */
  Optional<String> dataLoss();

  /** The term of the entry at {@link #lastIndex}. */
  Term lastTerm();

  /** Whether {@link #dataLoss} concerns the journal, so that the peer does not vote. */
  boolean incomplete();

  /**
   * Whether the peer stores events on a disk with less free space than {@code
   * pekko-raft.event-store.min-free-space}. It gets no entries while a quorum has room.
   */
  boolean diskFull();

  /**
   * How much the peer has received of its leader's snapshot, or of the files of a copy, from 0 to
   * 1; 0 if there is none.
   */
  double snapshotProgress();

  /**
   * The size in bytes of the snapshot from which the peer would restart; 0 if it has none. A
   * snapshot of the event store is always small, because the events are in RocksDB.
   */
  long snapshotBytes();

  /** The number of timers that the state machine has started, and that have not ended yet. */
  int pendingTimers();

  /** The {@linkplain StateMachine#version() version} that is in effect at {@link #lastApplied}. */
  int machineVersion();

  /**
   * The {@linkplain StateMachine#version() version} of this peer's own state machine. It comes into
   * effect when all members have it. While the peer recovers or joins, this is 1.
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

  /** Whether this peer acts as leader. Another one may lead a later term already. */
  default boolean isLeader() {
    return role() == Role.LEADER;
  }

  /** The role of a peer. */
  enum Role {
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

  /** The progress of a follower, as its leader sees it. */
  @DoNotInherit
  interface FollowerStatus {
    /** The last index up to which the follower's log is known to be identical to the leader's. */
    LogIndex matchIndex();

    /** The index of the next entry to send. */
    LogIndex nextIndex();

    /** How the leader sends it. */
    State state();

    /** How the leader replicates to the follower. */
    enum State {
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
}
