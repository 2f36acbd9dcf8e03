package io.pekkoraft.internal.core.transport;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/** The peers that run on this node, as receivers of messages from other nodes. */
public interface LocalPeers {
  /** The instance for a node that runs no peers. */
  public LocalPeers NONE =
      new LocalPeers() {
        @Override
        public boolean tell(String group, PeerId to, PeerEnvelope envelope) {
          return false;
        }

        @Override
        public Optional<CompletionStage<Object>> askHere(
            String group,
            PeerId to,
            Function<ActorRef<Object>, ClientMessage> message,
            Duration timeout) {
          return Optional.empty();
        }
      };

  /**
   * Delivers a message of another peer to the local peer {@code to}.
   *
   * @return whether the peer runs here; if not, the message was dropped
   */
  boolean tell(String group, PeerId to, PeerEnvelope envelope);

  /**
   * The id of the group to which this node's peer belongs; {@link GroupId#NONE} if no peer of the
   * group runs here, or if that peer is still recovering or joining.
   */
  default GroupId groupIdOf(String group) {
    return GroupId.NONE;
  }

  /**
   * The id of the deleted group whose successor this node's peer waits to found; {@link
   * GroupId#NONE} if it does not.
   */
  default GroupId deletedGroupIdOf(String group) {
    return GroupId.NONE;
  }

  /**
   * Sends a client request to the peer {@code to}, if that peer runs on this node.
   *
   * @param message creates the request, given the actor that gets the reply
   * @return the reply, or a failure, at the latest after {@code timeout}; empty when the peer does
   *     not run here
   */
  Optional<CompletionStage<Object>> askHere(
      String group, PeerId to, Function<ActorRef<Object>, ClientMessage> message, Duration timeout);
}
