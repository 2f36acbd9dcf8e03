package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Something that a peer does beyond the Raft paper and Ongaro's thesis, such as firing the timers
 * of its state machine or repairing lost data. This interface is all that the roles know of these
 * features, so the roles can be read next to the paper. The class {@code feature.Features} lists
 * the features of each role.
 *
 * <p>A role calls these methods on the peer's thread. A feature acts through the parts of the peer
 * that its constructor receives, for example by appending an entry or by sending a message.
 */
public interface PeerFeature {
  /** The things that Raft lets a peer do, but that a feature can forbid. */
  enum Action {
    /** To grant a vote or a pre-vote. */
    VOTE,
    /** To become a pre-candidate or a candidate. */
    CAMPAIGN,
    /**
     * To serve as the leader. While this is forbidden, a leader steps down, and a follower does not
     * start an election of its own accord.
     */
    LEAD,
    /** To answer the leader's entries and snapshots, as a follower. */
    ACKNOWLEDGE,
    /** To append the commands of clients, as the leader. */
    ACCEPT_COMMANDS,
    /** To answer reads without being the leader. */
    ANSWER_READS
  }

  /** The message handlers of a role, to which a feature adds its own. */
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
   * Tells a leader why one of its followers must not become a voter or the next leader.
   *
   * @return one or more sentences for the operator, or empty if this feature has no objection
   */
  default Optional<String> whyUnfit(PeerId follower) {
    return Optional.empty();
  }

  /**
   * Tells a client why this peer can't serve it, if waiting for an election would not help.
   *
   * @return one or more sentences for the operator, or empty if this feature knows no such reason
   */
  default Optional<String> whyNotServing() {
    return Optional.empty();
  }

  /** Tells a leader that this follower should become the next leader only if no other one can. */
  default boolean avoidsAsLeader(PeerId follower) {
    return false;
  }

  /** Called after a role has started, and when a follower learns which peer leads. */
  default void onRoleChanged(Optional<PeerId> leader) {}

  /** Called before the peer changes its role. */
  default void onRoleEnd() {}

  /** Called for a message from another peer, after the term check and before the role's handler. */
  default void onPeerMessage(PeerMessage message) {}

  /** Called before the leader sends its periodic heartbeats. */
  default void onHeartbeat() {}

  /** Called when a write to the journal may have started, and when a write has completed. */
  default void onWriteProgress() {}

  /** Called directly after an entry has been applied, before the state changes again. */
  default void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {}

  /** Called after the peer has tried to apply a batch of entries, or has installed a snapshot. */
  default void onStateChanged() {}
}
