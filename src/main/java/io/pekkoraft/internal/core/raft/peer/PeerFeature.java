package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A capability of a peer that goes beyond the Raft paper and Ongaro's thesis, such as firing the
 * timers that the state machine has started (commands that are to be applied later), or recovering
 * data that the peer has lost. The roles (follower, candidate, leader and so on) use these features
 * through this interface, so that the code of a role can be read side by side with the paper. The
 * class {@code PeerFeatures} lists the features of each role.
 *
 * <p>A role calls these methods on the peer's thread. A feature acts through the components of the
 * peer that its constructor receives, for example by appending an entry or by sending a message.
 */
public interface PeerFeature {
  /**
   * The actions that Raft allows a peer to perform, but that a feature can {@linkplain
   * PeerFeature#forbids forbid}.
   */
  enum Action {
    /** Granting a vote or a pre-vote. */
    VOTE,
    /** Becoming a pre-candidate or a candidate. */
    CAMPAIGN,
    /**
     * Serving as the leader. While this action is forbidden, a leader steps down, and a follower
     * does not start an election when its election timeout expires.
     */
    LEAD,
    /**
     * Storing and acknowledging, as a follower, the entries and snapshots that the leader sends.
     */
    ACKNOWLEDGE,
    /** Appending the commands of clients, as the leader. */
    ACCEPT_COMMANDS,
    /** Answering reads while not being the leader. */
    ANSWER_READS
  }

  /** The message handlers of a role, to which a feature can add handlers for its own messages. */
  interface Handlers {
    /** Adds a handler for a type of message that the role itself does not handle. */
    <M extends RaftMessage> void add(Class<M> type, Consumer<M> handler);
  }

  /** Adds the handlers for the messages that belong to this feature. */
  default void addHandlers(Handlers handlers) {}

  /** Returns whether this peer must not perform the action at the moment. */
  default boolean forbids(Action action) {
    return false;
  }

  /**
   * Returns the reason why {@code follower} must not become a voter or the next leader. Called on
   * the leader.
   *
   * @return one or more sentences for the operator, or empty if this feature has no objection
   */
  default Optional<String> whyUnfit(PeerId follower) {
    return Optional.empty();
  }

  /**
   * Returns the reason why {@code newcomer} must not join the group, even as a learner. Called on
   * the leader.
   *
   * @return one or more sentences for the operator, or empty if this feature has no objection
   */
  default Optional<String> whyNotJoinable(PeerId newcomer) {
    return Optional.empty();
  }

  /** Returns the problem to report while the group's upgrade is not finalized. */
  default Optional<Problem> pendingUpgrade() {
    return Optional.empty();
  }

  /** Returns the entry with which a leader starts its term: {@code noOp}, or a replacement. */
  default LogEntry firstEntry(LogEntry noOp) {
    return noOp;
  }

  /**
   * Returns the reason why {@code member} must not be removed from the group. Called on the leader.
   */
  default Optional<String> whyIndispensable(PeerId member) {
    return Optional.empty();
  }

  /**
   * Returns the reason why this peer cannot serve clients, if the problem is one that waiting for
   * an election would not solve. The reason is included in the error with which the peer redirects
   * a client.
   *
   * @return one or more sentences for the operator, or empty if this feature knows no such reason
   */
  default Optional<String> whyNotServing() {
    return Optional.empty();
  }

  /**
   * Returns whether the leader should prefer other voters to {@code follower} when it chooses the
   * target of a leadership transfer.
   */
  default boolean avoidsAsLeader(PeerId follower) {
    return false;
  }

  /** Returns whether {@code follower} has reported an apply backlog. Called on the leader. */
  default boolean hasBacklog(PeerId follower) {
    return false;
  }

  /**
   * Called when the election timer of a follower has expired. Returns true to make the follower
   * wait for another election timeout, so that a better candidate can win.
   */
  default boolean postponesElection() {
    return false;
  }

  /** Called after a role has started, and when a follower learns which peer leads. */
  default void onRoleChanged(Optional<PeerId> leader) {}

  /** Called before the peer leaves its current role. */
  default void onRoleEnd() {}

  /** Called for a message from another peer, after the term check and before the role's handler. */
  default void onPeerMessage(PeerMessage message) {}

  /** Called before the leader sends its periodic heartbeats. */
  default void onHeartbeat() {}

  /**
   * Called after the peer has requested that any pending changes to its term, vote and log be
   * written to disk, and again whenever a write has completed. The first call does not imply that a
   * write has started, because there may have been nothing to write.
   */
  default void onWriteProgress() {}

  /**
   * Called directly after an entry has been applied, before the next entry can change the state
   * machine's state.
   */
  default void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {}

  /** Called after the peer has tried to apply a batch of entries, or has installed a snapshot. */
  default void onStateChanged() {}
}
