package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PeerDown;
import java.util.OptionalLong;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Reports to a peer whether the other peers of its group are running, so that followers can start
 * an election as soon as their leader's process stops, without waiting for an election timeout. The
 * information may be late or wrong, and no safety guarantee of Raft depends on it.
 *
 * <p>Each peer has its own instance, which only that peer calls. The methods never block and never
 * throw.
 */
public interface PeerFailureDetector {
  /**
   * A detector that never reports a peer as running or as stopped, so that a failed leader is
   * detected only by the election timeout.
   */
  PeerFailureDetector UNKNOWN =
      new PeerFailureDetector() {
        @Override
        public OptionalLong uid(PeerId peer) {
          return OptionalLong.empty();
        }

        @Override
        public void watch(PeerId peer, long uid, ActorRef<? super PeerDown> self) {}

        @Override
        public void unwatchAll() {}
      };

  /**
   * Returns the uid of the peer if it runs on this node, and otherwise the uid of the peer's node.
   * A uid is a number that changes with each restart. Returns empty if the peer is not known to be
   * running, for example because its node has not answered recently. A peer on another node counts
   * as running if that node answers.
   */
  OptionalLong uid(PeerId peer);

  /** Returns true if the peer is on another node, which may run another release. */
  default boolean isOnOtherNode(PeerId peer) {
    return false;
  }

  /**
   * Sends a {@link PeerDown} to {@code self} when {@code peer} is known to have stopped running
   * with this uid. If that is already known, the message is sent immediately. A peer on another
   * node counts as stopped only when that node itself has stopped. Previous watches remain active.
   *
   * <p>The detector does not report a peer merely because it is slow or unreachable. The caller
   * must nevertheless tolerate a false report, and a report that is repeated.
   */
  void watch(PeerId peer, long uid, ActorRef<? super PeerDown> self);

  /** Removes all watches. */
  void unwatchAll();
}
