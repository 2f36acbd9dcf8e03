package io.pekkoraft.internal.sharding;

import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/** Sends commands from this node to the nodes that lead their groups. */
public interface CommandRouter {
  /** The router for entity types whose peers all run in this actor system. */
  CommandRouter LOCAL =
      new CommandRouter() {
        @Override
        public void start(ActorRef<EntityRegion.Message> region) {}

        @Override
        public boolean spansNodes() {
          return false;
        }

        @Override
        public List<PeerId> peers(int group) {
          return List.of();
        }

        @Override
        public boolean isReachable(PeerId peer) {
          return false;
        }

        @Override
        public boolean hasCapacity(PeerId peer) {
          return false;
        }

        @Override
        public Optional<CompletionStage<StatusReply<PeerId>>> send(
            PeerId leader, CommandStream stream, CommandDelivery delivery) {
          return Optional.empty();
        }
      };

  /**
   * Starts the entity type's peers on this node. From then on, {@code region} receives the commands
   * that other nodes send to this node.
   */
  void start(ActorRef<EntityRegion.Message> region);

  /** Whether the peers can run on several nodes. */
  boolean spansNodes();

  /** The peers of a group on all nodes, as far as they are known. */
  List<PeerId> peers(int group);

  /** Whether the peer runs on another node, and that node is known and reachable. */
  boolean isReachable(PeerId peer);

  /** Whether the send queue to the node of a reachable peer has capacity for one more command. */
  boolean hasCapacity(PeerId peer);

  /**
   * Sends a command to the node of the peer that leads its group.
   *
   * @return empty if the command was not sent. Otherwise a stage that completes with the peer that
   *     handled the command, or with the failure
   */
  Optional<CompletionStage<StatusReply<PeerId>>> send(
      PeerId leader, CommandStream stream, CommandDelivery delivery);
}
