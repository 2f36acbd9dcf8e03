package io.pekkoraft.internal.protocol;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.protocol.SelfMessage.PeerDown;
import java.util.OptionalLong;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Tells whether other peers are running, without messages from the peers themselves. It may be late
 * or wrong; no guarantee of Raft depends on it.
 *
 * <p>Each peer has its own instance and is the only one to call it. The methods never block and
 * never throw.
 */
public interface PeerFailureDetector {
  /** Detects nothing, so groups never become quiescent. */
  PeerFailureDetector UNKNOWN =
      new PeerFailureDetector() {
        @Override
        public OptionalLong uid(PeerId peer) {
          return OptionalLong.empty();
        }

        @Override
        public void watch(PeerId peer, long uid, ActorRef<? super PeerDown> self) {
          self.tell(new PeerDown(peer, uid, false));
        }

        @Override
        public void forget() {}
      };

  /**
   * The uid of a peer or its node: a number that changes with each restart. Empty if the peer is
   * not running, or its node has not answered recently.
   */
  OptionalLong uid(PeerId peer);

  /**
   * Sends a {@link PeerDown} to {@code self} when {@code peer} no longer runs with this uid, or at
   * once if that is already the case. Previous watches remain active. The message may be sent more
   * than once or too early.
   */
  void watch(PeerId peer, long uid, ActorRef<? super PeerDown> self);

  /** Removes all watches. */
  void forget();
}
