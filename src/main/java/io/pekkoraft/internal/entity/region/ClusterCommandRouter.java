package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.transport.node.ClockedCalls;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.internal.transport.request.NodeService;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;

/**
 * Routes commands between the nodes of a cluster, as requests to a {@link NodeService}. The
 * service's reply has the outcome of the command, with the entity's reply to an ask.
 */
public final class ClusterCommandRouter implements CommandRouter, NodeService {
  private static final String SERVICE = "raft-region/2";

  private final ActorSystem<?> system;
  private final Placement placement;
  private volatile ActorRef<EntityRegion.Message> region;

  public ClusterCommandRouter(ActorSystem<?> system, Placement placement) {
    this.system = system;
    this.placement = placement;
  }

  @Override
  public void start(ActorRef<EntityRegion.Message> region) {
    this.region = region;
    placement.node().ifPresent(node -> calls().serve(this));
  }

  /** Without a cluster, there is no node, and no peer is reachable. */
  private RaftNode node() {
    return placement.node().orElseThrow();
  }

  private ClockedCalls calls() {
    return new ClockedCalls(node(), SERVICE);
  }

  private Optional<Address> remoteNodeOf(PeerId peer) {
    return placement
        .nodeOf(peer)
        .filter(address -> !address.equals(node().address()) && node().isReachable(address));
  }

  @Override
  public List<PeerId> peers(int group) {
    return placement.peers(group);
  }

  @Override
  public boolean hasCapacity(PeerId peer) {
    return placement.nodeOf(peer).filter(node()::hasCapacity).isPresent();
  }

  @Override
  public Optional<CompletionStage<StatusReply<byte[]>>> send(
      PeerId leader, CommandStream stream, CommandDelivery delivery) {
    var timeout = delivery.remaining();
    var leaderNode = remoteNodeOf(leader);
    if (leaderNode.isEmpty() || timeout.isNegative() || timeout.isZero()) {
      return Optional.empty();
    }
    byte[] content;
    try {
      content = CommandEnvelope.of(system, leaderNode.get(), stream, delivery).toBytes();
    } catch (RuntimeException e) {
      var refusal =
          new CommandRefused(
              CommandRefused.Reason.NOT_SERIALIZABLE,
              "A command to entity "
                  + delivery.persistenceId()
                  + " can't be serialized ("
                  + e.getMessage()
                  + "). Make it a record that implements CborSerializable, or bind a serializer to"
                  + " its class.",
              e);
      return Optional.of(CompletableFuture.completedStage(StatusReply.error(refusal)));
    }
    return Optional.of(calls().call(leaderNode.get(), content, timeout));
  }

  @Override
  public boolean isReachable(PeerId peer) {
    return remoteNodeOf(peer).isPresent();
  }

  @Override
  public CompletionStage<StatusReply<byte[]>> call(byte[] content, Duration timeout) {
    var envelope = CommandEnvelope.read(content, system.address());
    var command = new InboundCommand(system, envelope);
    region.tell(new EntityRegion.FromOtherNode(command.delivery(timeout), envelope.stream()));
    return command.outcome();
  }
}
