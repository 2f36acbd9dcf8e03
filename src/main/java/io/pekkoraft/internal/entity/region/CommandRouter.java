package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * Sends commands from this node to the nodes that lead their groups. Peers on this node count as
 * unreachable.
 */
public interface CommandRouter {
  /** The outcome of a command that was handled, without a reply to an ask. */
  StatusReply<byte[]> HANDLED = StatusReply.success(new byte[0]);

  /**
   * Called when the region has subscribed to the events of the peers. From then on, {@code region}
   * receives the commands that other nodes send to this node.
   */
  void start(ActorRef<EntityRegion.Message> region);

  /** The peers of a group; empty while they are unknown. */
  List<PeerId> peers(int group);

  boolean isReachable(PeerId peer);

  /** Whether the send queue to the node of a reachable peer has capacity for one more command. */
  boolean hasCapacity(PeerId peer);

  /**
   * Sends a command to the node of the peer that leads its group.
   *
   * @return empty if the command was not sent. Otherwise a stage that completes with the outcome
   */
  Optional<CompletionStage<StatusReply<byte[]>>> send(
      PeerId leader, CommandStream stream, CommandDelivery delivery);
}
