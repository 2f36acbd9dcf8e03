package io.pekkoraft.internal.core.transport;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * The transport's view of the Raft peers that run on this node. The transport uses this interface
 * to deliver messages and client requests to a local peer, which it identifies by the name of the
 * peer's group (its Raft cluster) and by its peer id.
 */
public interface LocalPeers {
  /** An implementation for a node that runs no peers. */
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
   * Delivers a message from another peer to the local peer {@code to}.
   *
   * @return true if the peer runs on this node. Otherwise the message has been dropped
   */
  boolean tell(String group, PeerId to, PeerEnvelope envelope);

  /**
   * Returns the {@link GroupId} of the local peer's group, which distinguishes that group from
   * other groups with the same name. Returns {@link GroupId#NONE} if no peer of the group runs on
   * this node, or if that peer is still starting, for example while it recovers or waits to join
   * the group.
   */
  default GroupId groupIdOf(String group) {
    return GroupId.NONE;
  }

  /**
   * Returns the id of an earlier group with the given name that was deleted on this node. The id is
   * returned only while this node's peer is still starting, for example while it waits to bootstrap
   * a new group with that name. Otherwise the result is {@link GroupId#NONE}. The client requests
   * that this node sends normally carry this id, so that a remaining peer of the deleted group on
   * another node does not answer them.
   */
  default GroupId deletedGroupIdOf(String group) {
    return GroupId.NONE;
  }

  /**
   * Sends a client request to the peer {@code to}, if that peer runs on this node.
   *
   * @param message creates the request, given the actor that receives the reply
   * @return a stage that completes with the reply or fails, at the latest after {@code timeout}, or
   *     empty if the peer does not run on this node or is about to be stopped
   */
  Optional<CompletionStage<Object>> askHere(
      String group, PeerId to, Function<ActorRef<Object>, ClientMessage> message, Duration timeout);

  /**
   * Like {@link #askHere}, but without a future or a change of thread.
   *
   * @param callback called once, on the thread that replies or that detects the timeout
   * @return false if the peer does not run on this node or is about to be stopped
   */
  default boolean askLocal(
      PeerKey peer,
      Function<ActorRef<Object>, ClientMessage> message,
      Duration timeout,
      BiConsumer<@Nullable Object, @Nullable Throwable> callback) {
    var reply = askHere(peer.group(), peer.peer(), message, timeout);
    reply.ifPresent(stage -> stage.whenComplete(callback));
    return reply.isPresent();
  }
}
